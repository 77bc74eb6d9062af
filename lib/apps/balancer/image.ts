/** The balancer's image, which is built from the stack's Serf image and the HAProxy image. */
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ownPath } from "../../pulumi/packageFolder.ts";
import { balancerImageType, type RecordedResource } from "../../naming/resourceTypes.ts";

export const balancerFolder = ownPath("docker/balancer");

/** The fallback for the pinned HAProxy image that the last `up` chose; undefined if the stack had no balancer. */
export function recordedHaproxyFallback(
  resources: readonly RecordedResource[],
): { readonly haproxyImage: string | undefined } | undefined {
  const outputs = resources.find(({ type }) => type === balancerImageType)?.outputs;
  return outputs && { haproxyImage: outputs["standIn"] as string | undefined };
}

/**
 * The label that replaces a port proxy when a version brings another HAProxy or another `port.cfg`. A port proxy uses
 * nothing else of the balancer's image, and its replacement closes the port, so it does not follow that image.
 */
export function portProxyLabels(folder = balancerFolder): Record<string, string> {
  const linesOf = (file: string) => readFileSync(join(folder, file), "utf8").split("\n");
  const lines = [
    ...linesOf("Dockerfile").filter((line) => line.startsWith("ARG HAPROXY_IMAGE=")),
    ...linesOf("port.cfg").filter((line) => /^\s*[^\s#]/.test(line)),
  ];
  const text = lines.map((line) => line.trim()).join("\n");
  const revision = createHash("sha256").update(text).digest("hex").slice(0, 12);
  return { "serf.revision": revision };
}
