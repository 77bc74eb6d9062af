/** Registry logins, from the Pulumi program's provider or from the docker client. The two do not share logins. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { clientConfig } from "../context.ts";
import { isMap, parseJson } from "../../system/json.ts";
import { run } from "../../system/run.ts";
import { withTemporaryFolder } from "../../system/writtenFiles.ts";

export interface RegistryLogin {
  /** The registry's host with its port, also as a URL. */
  readonly address: string;
  readonly username: string;
  /** A secret. */
  readonly password: string;
}

/** The environment variable that passes a login to a helper script, as JSON. */
export const loginVariable = "SERF_REGISTRY_LOGIN";

/** The docker client's key for Docker Hub, whose image names have no host. */
const dockerHub = "https://index.docker.io/v1/";

/** The key of a registry in the settings of the docker client. */
function registryKey(address: string): string {
  const host = address.replace(/^https?:\/\//, "").replace(/\/.*$/, "");
  return /^(.+\.)?docker\.io$/.test(host) ? dockerHub : host;
}

function registryOf(image: string): string {
  const [first = "", ...path] = image.split("/");
  const hasHost = path.length > 0 && /[.:]|^localhost$/.test(first);
  return registryKey(hasHost ? first : "docker.io");
}

export function loginFor<Login extends Pick<RegistryLogin, "address">>(
  image: string,
  logins: readonly Login[],
): Login | undefined {
  return logins.find(({ address }) => registryKey(address) === registryOf(image));
}

/**
 * Runs `work` with the docker client options that apply a login.
 *
 * @param login default: the client's own logins.
 */
export async function withLogin<T>(
  login: RegistryLogin | undefined,
  work: (options: readonly string[]) => Promise<T>,
): Promise<T> {
  if (login === undefined) return await work([]);
  const auth = Buffer.from(`${login.username}:${login.password}`).toString("base64");
  const settings = JSON.stringify({ auths: { [registryKey(login.address)]: { auth } } });
  return await withTemporaryFolder(async (folder) => {
    writeFileSync(join(folder, "config.json"), settings, { mode: 0o600 });
    return await work(["--config", folder]);
  });
}

/**
 * The header with which the engine logs in to an image's registry; empty if there is no login.
 *
 * Source: https://docs.docker.com/reference/api/engine/version/v1.41/#section/Authentication
 *
 * @param login default: the docker client's.
 */
export async function authHeader(
  image: string,
  login?: RegistryLogin,
): Promise<Record<string, string>> {
  const serveraddress = registryOf(image);
  const credentials = login
    ? { username: login.username, password: login.password }
    : await clientCredentials(serveraddress);
  if (credentials === undefined) return {};
  // The engine requires the padding, which Node.js omits from base64url.
  const encoded = Buffer.from(JSON.stringify({ ...credentials, serveraddress })).toString("base64");
  return { "x-registry-auth": encoded.replaceAll("+", "-").replaceAll("/", "_") };
}

type Credentials =
  Pick<RegistryLogin, "username" | "password"> | { readonly identitytoken: string };

/** Source: https://docs.docker.com/reference/cli/docker/login/#credential-stores */
async function clientCredentials(registry: string): Promise<Credentials | undefined> {
  const { auths = {}, credHelpers = {}, credsStore } = clientConfig();
  const helper = credHelpers[registry] ?? credsStore;
  if (helper) return await queryCredentialHelper(helper, registry);
  const [, { auth = "", identitytoken = "" } = {}] =
    Object.entries(auths).find(([address]) => registryKey(address) === registry) ?? [];
  if (identitytoken) return { identitytoken };
  const [username = "", password] = Buffer.from(auth, "base64").toString().split(/:(.*)/s);
  return password === undefined ? undefined : { username, password };
}

async function queryCredentialHelper(
  helper: string,
  registry: string,
): Promise<Credentials | undefined> {
  // A helper also fails if it has no login, which a public image does not need.
  const output = await run(`docker-credential-${helper}`, ["get"], { input: registry }).catch(
    () => "",
  );
  const response = parseJson(output);
  const { Username: username, Secret: secret } = isMap(response) ? response : {};
  if (typeof username !== "string" || typeof secret !== "string" || secret === "") return undefined;
  return username === "<token>" ? { identitytoken: secret } : { username, password: secret };
}
