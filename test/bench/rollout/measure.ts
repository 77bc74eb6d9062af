/** Compares our rollouts with `docker service update`; see test/bench/README.md. */
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { pinnedImage } from "../../../cli/setup/parts/baseImages.ts";
import { haproxyVersion } from "../apps/images.ts";
import { removeLeftovers } from "../measure/leftovers.ts";
import { copyProject, type ProjectCopy } from "../support/projectCopy.ts";
import type { Setting } from "../support/result.ts";
import { say } from "../support/run.ts";
import { measureOurs } from "./ours.ts";
import { renderRollout } from "./report.ts";
import { measureSwarm } from "./swarm.ts";
import { buildVersions } from "./web.ts";

export async function measureRollout(
  { replicas, out }: { readonly replicas: number; readonly out: string },
  { env }: ProjectCopy,
  setting: Setting,
): Promise<void> {
  const haproxyImage = env["SERF_HAPROXY_IMAGE"] ?? pinnedImage("docker/balancer", "HAPROXY_IMAGE");
  await buildVersions(env["SERF_RUNTIME_IMAGE"]);
  const versions = { ...setting.versions, HAProxy: await haproxyVersion(haproxyImage) };

  // Swarm is first, so that a machine that cannot run it fails early.
  const swarm = await measureSwarm(replicas, haproxyImage);
  const ours = await measureOurs(await copyProject(env), replicas, haproxyImage);
  await removeLeftovers();

  const report = renderRollout({ replicas, ours, swarm }, { ...setting, versions });
  await mkdir(out, { recursive: true });
  await writeFile(join(out, "rollout.md"), report);
  say(`the results are in ${out}`);
}
