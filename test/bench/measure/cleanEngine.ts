import { createRequire } from "node:module";
import { cpus, release, totalmem } from "node:os";
import { query } from "../../../lib/docker/api.ts";
import { clientEngine } from "../../../lib/docker/engine.ts";
import { run } from "../../../lib/system/run.ts";
import { readLimits } from "../../../lib/cluster/neighbourTable/limits.ts";
import { ours } from "../contenders/ours.ts";
import { composePeer, findProgram, programVersion, terraformPeer } from "../support/goProgram.ts";
import { benchLabel, keptImage, nextCluster } from "../support/place.ts";
import { copyProject, type ProjectCopy } from "../support/projectCopy.ts";
import type { Setting } from "../support/result.ts";
import { say } from "../support/run.ts";
import { clean } from "./leftovers.ts";

/**
 * Measures on an engine that has nothing of the bench but this project's image, and leaves nothing there.
 *
 * @param env the toolchain's environment.
 */
export async function onCleanEngine(
  env: NodeJS.ProcessEnv,
  measure: (copy: ProjectCopy, setting: Setting) => Promise<void>,
): Promise<void> {
  await clean();
  try {
    const copy = await copyProject(env);
    say("building the image that all contenders use");
    await keepImage(copy);
    await measure(copy, await settingOf(copy.env));
  } finally {
    await clean();
  }
}

/**
 * Builds the image by a seed without joiners, and gives it a tag of the bench, so that it and its layers are kept when a
 * stack is destroyed.
 */
async function keepImage(copy: ProjectCopy): Promise<void> {
  const { up, own, destroy } = await ours(copy).prepare(await nextCluster(0, "lan"));
  await up();
  const path = `/containers/${own!.seed}/json`;
  const { Image } = (await clientEngine().client.request({ method: "GET", path })) as {
    Image: string;
  };
  const [repo, tag] = keptImage.split(":") as [string, string];
  await clientEngine().client.request({
    method: "POST",
    path: `/images/${Image}/tag?${query({ repo, tag })}`,
  });
  await destroy();
  await clientEngine().client.request({ method: "GET", path: `/images/${keptImage}/json` });
}

/** The facts of the machine that affect the figures, and the versions of the programs that are compared. */
async function settingOf(env: NodeJS.ProcessEnv): Promise<Setting> {
  const info = (await clientEngine().client.request({ method: "GET", path: "/info" })) as Record<
    string,
    string
  >;
  const table = Object.values((await readLimits()) ?? {}).join("/");
  const first = async (file: string, ...args: string[]) =>
    (await run(file, args, { env, timeout: 30_000 }).catch(() => "missing")).split("\n")[0]!.trim();
  const label = `--label=${benchLabel}=1`;
  const packages = createRequire(import.meta.url);
  const sdk = packages("@pulumi/pulumi/package.json") as { version: string };
  return {
    date: new Date().toISOString(),
    machine: {
      cores: String(cpus().length),
      CPU: cpus()[0]?.model ?? "unknown",
      memory: `${(totalmem() / 2 ** 30).toFixed(1)} GiB`,
      kernel: release(),
      system: String(info["OperatingSystem"]),
      "Docker engine": String(info["ServerVersion"]),
      "storage driver": String(info["Driver"]),
      "neighbour table, gc_thresh1/2/3": table,
    },
    versions: {
      "Node.js": await first("node", "--version"),
      Pulumi: await first("pulumi", "version"),
      "@pulumi/pulumi": sdk.version,
      "docker client": await first("docker", "--version"),
      Serf: await first("docker", "run", "--rm", label, "--entrypoint=serf", keptImage, "version"),
      compose: findProgram(composePeer) ? programVersion(composePeer) : "missing",
      terraform: await first("terraform", "version"),
      "terraform provider": findProgram(terraformPeer) ? programVersion(terraformPeer) : "missing",
    },
  };
}
