/** What both tools run: the web server, its health check, and the proxy in front of it. */
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { buildExample, buildServer } from "../apps/images.ts";
import { webPort } from "../apps/names.ts";

/** The server starts with this image or payload, but fails its health check and all visitors' requests. */
export const bad = "bad";

/** Each timed change gets an image that its tool has not seen, so that no cache helps it. */
export const imageVersions = ["1", "2", "3", bad] as const;

export type ImageVersion = (typeof imageVersions)[number];

export const imageOf = (version: ImageVersion) => `serf-benchmark-rollout:${version}`;

/** The path of the health check and of the visitors' requests. */
export const versionPath = "/version";

export const checkCommand = `wget -q -O /dev/null http://127.0.0.1:${webPort}${versionPath}`;

/** Seconds that a bad version gets to pass its health check. Its time includes this wait. */
export const startTimeout = 15;

/** The port in {@link proxyTemplate}. */
export const proxyPort = 80;

/** The template from the manual, unchanged. */
export function proxyTemplate(): string {
  const path = resolve(import.meta.dirname, "../../../examples/haproxy/haproxy.cfg.tmpl");
  return readFileSync(path, "utf8");
}

/** Builds all versions beforehand, so that neither tool's time includes the user's own build. */
export async function buildVersions(runtimeImage: string | undefined): Promise<void> {
  await buildExample(runtimeImage);
  for (const version of imageVersions) await buildServer(imageOf(version), version);
}
