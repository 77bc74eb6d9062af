/** Pulls an image unless the engine has it, with the docker client's logins or the given one, and prints whether it did. */
import { answerInput } from "../lib/host/program.ts";
import { loginVariable, type RegistryLogin } from "../lib/docker/images/logins.ts";
import { type ImagePullInput, pullImage } from "../lib/docker/images/pull.ts";

const { [loginVariable]: login } = process.env;

await answerInput((input: ImagePullInput) =>
  pullImage(input, login ? (JSON.parse(login) as RegistryLogin) : undefined),
);
