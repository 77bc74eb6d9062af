/** Pulls a missing image, using the given login or the docker client's logins, and prints whether it was pulled. */
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";
import { loginVariable, type RegistryLogin } from "../lib/docker/images/logins.ts";
import { type ImagePullInput, pullImage } from "../lib/docker/images/pull.ts";

const { [loginVariable]: login } = process.env;

await runWithStdinInput((engine, input: ImagePullInput) =>
  pullImage(engine, input, login ? (JSON.parse(login) as RegistryLogin) : undefined),
);
