/** `npm run bench:apps -- [OPTION…]`: test/bench/README.md describes it. */
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { chosenEngine } from "../../../lib/docker/context.ts";
import { clientEngine } from "../../../lib/docker/engine.ts";
import { isLocalEngine } from "../../../lib/docker/host.ts";
import { UserError } from "../../../lib/system/errors.ts";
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
import { ours } from "./contenders/ours.ts";
import { serfDemo } from "./contenders/serfDemo.ts";
import { leaveSwarm, swarm } from "./contenders/swarm.ts";
import { buildImages, haproxyVersion } from "./images.ts";
import { measureContender } from "./measure.ts";
import { type PeerBalancer, preparePeerBalancer } from "./peerBalancer.ts";
import { renderApps } from "./report.ts";
import type { AppMeasurement } from "./result.ts";
import { scenarios } from "./scenarios.ts";

interface Options {
  /** Default: all. */
  readonly contender?: readonly string[];
  /** Default: all. */
  readonly scenario?: readonly string[];
  readonly out: string;
}

await main(async () => {
  const takesValue = { contender: true, scenario: true, out: true };
  await rejectOptionsConsumedByNpm("npm run bench:apps", takesValue);
  const names = { type: "string", multiple: true } as const;
  const out = { type: "string", default: "test/bench/results" } as const;
  const { values } = parseArgs({ options: { contender: names, scenario: names, out } });
  const chosen = chosenEngine(process.env);
  if (process.platform !== "linux" || process.getuid?.() !== 0 || !isLocalEngine(chosen?.host)) {
    throw new UserError(
      "The apps benchmark needs root on Linux and a local Docker engine, because it kills the containers' processes.",
    );
  }
  await interruptible(async () => {
    const { env } = await toolchain(clientEngine(), { haproxy: true });
    // Left by a killed run.
    await leaveSwarm();
    await onCleanEngine(env, (copy, setting) => measure(values, copy, setting).finally(leaveSwarm));
  });
  return 0;
});

async function measure(options: Options, copy: ProjectCopy, setting: Setting): Promise<void> {
  const { env, dir } = copy;
  const haproxyImage = env["SERF_HAPROXY_IMAGE"] ?? pinnedImage("docker/balancer", "HAPROXY_IMAGE");
  const haproxy = await preparePeerBalancer(haproxyImage, join(dir, ".."));
  const contenders = select("contender", allContenders(copy, haproxy), options.contender);
  const chosenScenarios = select("scenario", scenarios, options.scenario);
  await buildImages(haproxyImage, env["SERF_RUNTIME_IMAGE"]);
  const versions = { ...setting.versions, HAProxy: await haproxyVersion(haproxyImage) };

  const measurements: AppMeasurement[] = [];
  await mkdir(options.out, { recursive: true });
  for (const contender of contenders) {
    measurements.push(await measureContender(contender, chosenScenarios));
    const results = { ...setting, versions, measurements };
    await writeFile(join(options.out, "apps.json"), `${JSON.stringify(results, undefined, 2)}\n`);
    await writeFile(join(options.out, "apps.md"), renderApps(results));
  }
  say(`results are in ${options.out}`);
}

function allContenders(copy: ProjectCopy, haproxy: PeerBalancer): AppContender[] {
  const composeFolder = findProgram(composePeer);
  if (composeFolder === undefined) say("Compose is missing: `npm run bench:peers` builds it");
  return [
    ours(copy, 1),
    ours(copy, 2),
    ...(composeFolder ? [compose(join(composeFolder, composePeer.program), haproxy)] : []),
    swarm(haproxy),
    serfDemo(haproxy),
  ];
}

/** @param names the values of the option. Default: all. */
function select<T extends { readonly name: string }>(
  option: string,
  all: readonly T[],
  names: readonly string[] | undefined,
): T[] {
  const unknown = names?.find((name) => !all.some((item) => item.name === name));
  if (unknown !== undefined) {
    const allowed = all.map(({ name }) => JSON.stringify(name)).join(", ");
    throw new UserError(
      `--${option} must be one of ${allowed}, but is ${JSON.stringify(unknown)}.`,
    );
  }
  return all.filter(({ name }) => names?.includes(name) ?? true);
}
