import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { run } from "../../../lib/system/run.ts";
import { type GoProgram, provideProgram } from "../support/goProgram.ts";
import { benchLabel, keptImage } from "../support/place.ts";
import { type Version, versions, webImage } from "./names.ts";

const server: GoProgram = {
  entry: "bench-server",
  folder: resolve(import.meta.dirname, "server"),
  package: ".",
  program: "serve",
  versionOf: "server",
};

/** The server exits without a greeting. */
const greetings = { first: "First", second: "Second", broken: "" } as const;

/** The images of Serf's demo, whose web servers and balancer run their own agents. */
export const demoImages = {
  web: (version: Version) => `serf-benchmark-demo-web:${version}`,
  balancer: "serf-benchmark-demo-balancer",
};

/**
 * Builds the images that the contenders share, so that no measured deployment includes a build.
 *
 * @param runtimeImage the fallback for the base image of `examples/web`. Default: the image that its Dockerfile names.
 */
export async function buildImages(
  haproxyImage: string,
  runtimeImage: string | undefined,
): Promise<void> {
  await buildExample(runtimeImage);
  for (const version of ["first", "second", "broken"] as const) {
    await buildServer(webImage(version), greetings[version]);
  }

  const context = resolve(import.meta.dirname, "serfDemo");
  const demoArgs = (version: Version) => ({
    SERF_IMAGE: keptImage,
    HAPROXY_IMAGE: haproxyImage,
    WEB_IMAGE: webImage(version),
  });
  for (const version of versions) {
    await build(demoImages.web(version), { context, args: demoArgs(version), target: "web" });
  }
  await build(demoImages.balancer, { context, args: demoArgs("first"), target: "balancer" });
}

/** Builds `examples/web`, which is the base image of {@link buildServer}. */
export async function buildExample(runtimeImage: string | undefined): Promise<void> {
  await build(webImage("example"), {
    context: resolve(import.meta.dirname, "../../../examples/web"),
    args: runtimeImage === undefined ? {} : { RUNTIME_IMAGE: runtimeImage },
  });
}

/** Builds an image of the server in `server/`. */
export async function buildServer(tag: string, greeting: string): Promise<void> {
  await build(tag, {
    context: await provideProgram(server),
    dockerfile: await readFile(resolve(server.folder, "Dockerfile"), "utf8"),
    args: { EXAMPLE_IMAGE: webImage("example"), GREETING: greeting },
  });
}

/** The versions of HAProxy differ in which requests they retry, so the results name the one that ran. */
export async function haproxyVersion(image: string): Promise<string> {
  const options = ["--rm", `--label=${benchLabel}=1`, "--entrypoint=haproxy"];
  const banner = await run("docker", ["run", ...options, image, "-v"]);
  return /version (\S+)/.exec(banner)?.[1] ?? "unknown";
}

interface Build {
  readonly context: string;
  readonly args: Readonly<Record<string, string>>;
  /** The Dockerfile's content. Default: the Dockerfile in the context. */
  readonly dockerfile?: string;
  readonly target?: string;
}

async function build(tag: string, { context, args, dockerfile, target }: Build): Promise<void> {
  const options = [
    ...["--quiet", `--label=${benchLabel}=1`, `--tag=${tag}`],
    ...Object.entries(args).map(([name, value]) => `--build-arg=${name}=${value}`),
    ...(dockerfile === undefined ? [] : ["--file=-"]),
    ...(target === undefined ? [] : [`--target=${target}`]),
  ];
  await run("docker", ["build", ...options, context], {
    input: dockerfile ?? "",
    timeout: 300_000,
  });
}
