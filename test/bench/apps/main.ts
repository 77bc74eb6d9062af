/** `npm run bench:apps -- [--contender NAME]…`: test/bench/README.md describes it. */
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { chosenEngine } from "../../../lib/docker/context.ts";
import { isLocalEngine } from "../../../lib/docker/host.ts";
import { UserError } from "../../../lib/host/errors.ts";
import { main } from "../../../cli/setup/main.ts";
import { rejectOptionsConsumedByNpm } from "../../../cli/setup/npmOptions.ts";
import { pinnedImage } from "../../../cli/setup/parts/baseImages.ts";
import { toolchain } from "../../../cli/setup/toolchain.ts";
import { onCleanEngine } from "../measure/cleanEngine.ts";
import { composePeer, findProgram } from "../support/goProgram.ts";
import type { ProjectCopy } from "../support/projectCopy.ts";
import type { Setting } from "../support/result.ts";
import { interruptible, say } from "../support/run.ts";
import type { AppContender } from "./contender.ts";
import { compose } from "./contenders/compose.ts";
import { handler } from "./contenders/handler.ts";
import { ours } from "./contenders/ours.ts";
import { leaveSwarm, swarm } from "./contenders/swarm.ts";
import { buildWebImages } from "./images.ts";
import { measureContender } from "./measure.ts";
import { type AppMeasurement, renderApps } from "./report.ts";

const results = "test/bench/results";

await main(async () => {
  await rejectOptionsConsumedByNpm("npm run bench:apps", { contender: true });
  const { values } = parseArgs({ options: { contender: { type: "string", multiple: true } } });
  const chosen = chosenEngine();
  if (process.platform !== "linux" || process.getuid?.() !== 0 || !isLocalEngine(chosen?.host)) {
    throw new UserError(
      "The bench of apps needs root on Linux, and the engine of this machine: it ends the apps' processes.",
    );
  }
  await interruptible(async () => {
    const { env } = await toolchain({ haproxy: true });
    // Left by a killed run.
    await leaveSwarm();
    await onCleanEngine(env, (copy, setting) =>
      measure(values.contender, env, copy, setting).finally(leaveSwarm),
    );
  });
  return 0;
});

/** @param names the contenders to measure. Default: all. */
async function measure(
  names: readonly string[] | undefined,
  env: NodeJS.ProcessEnv,
  copy: ProjectCopy,
  setting: Setting,
): Promise<void> {
  const haproxyImage =
    env["SERF_HAPROXY_IMAGE"] ?? pinnedImage("components/apps/images/balancer", "HAPROXY_IMAGE");
  await buildWebImages(haproxyImage, env["SERF_RUNTIME_IMAGE"]);

  const composeFolder = findProgram(composePeer);
  if (composeFolder === undefined) say("Compose is missing: `npm run bench:peers` builds it");
  const all: readonly AppContender[] = [
    ours(copy),
    ...(composeFolder ? [compose(join(composeFolder, composePeer.program), haproxyImage)] : []),
    handler(),
    swarm(haproxyImage),
  ];
  const unknown = names?.find((name) => !all.some((one) => one.name === name));
  if (unknown !== undefined) {
    const allowed = all.map(({ name }) => JSON.stringify(name)).join(", ");
    throw new UserError(`--contender is ${JSON.stringify(unknown)}, allowed is ${allowed}.`);
  }

  const measurements: AppMeasurement[] = [];
  await mkdir(results, { recursive: true });
  for (const contender of all.filter(({ name }) => names?.includes(name) ?? true)) {
    measurements.push(await measureContender(contender));
    const found = { ...setting, measurements };
    await writeFile(join(results, "apps.json"), `${JSON.stringify(found, undefined, 2)}\n`);
    await writeFile(join(results, "apps.md"), renderApps(found));
  }
  say(`results are in ${results}`);
}
