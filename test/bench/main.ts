/** `npm run bench -- [OPTION…]`: the options are in test/bench/README.md. */
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { chosenEngine } from "../../lib/docker/context.ts";
import { clientEngine } from "../../lib/docker/engine.ts";
import { isLocalEngine } from "../../lib/docker/host.ts";
import { UserError } from "../../lib/system/errors.ts";
import { run } from "../../lib/system/run.ts";
import { claimEntries, releaseEntries } from "../../lib/cluster/neighbourTable/limits.ts";
import { main } from "../../cli/setup/main.ts";
import { rejectOptionsConsumedByNpm } from "../../cli/setup/npmOptions.ts";
import { toolchain } from "../../cli/setup/toolchain.ts";
import { compose } from "./contenders/compose.ts";
import { limit } from "./contenders/limit.ts";
import { ours } from "./contenders/ours.ts";
import { plainPulumi } from "./contenders/plainPulumi.ts";
import { terraform } from "./contenders/terraform.ts";
import { measureEveryday } from "./everyday/measure.ts";
import { measureFirstUp } from "./firstUp/measure.ts";
import { onCleanEngine } from "./measure/cleanEngine.ts";
import { best, tryParallelisms } from "./measure/parallelism.ts";
import { measureRounds } from "./measure/rounds.ts";
import { parseOptions, takesValue } from "./options.ts";
import { renderMarkdown } from "./report/markdown.ts";
import { renderSvg } from "./report/svg.ts";
import { measureRollout } from "./rollout/measure.ts";
import type { Contender } from "./support/contender.ts";
import { composePeer, findProgram, terraformPeer } from "./support/goProgram.ts";
import type { ProjectCopy } from "./support/projectCopy.ts";
import type { Failure, Measurement, Results, Setting } from "./support/result.ts";
import { interruptible, say } from "./support/run.ts";

/** Enough for 128 agents on one host. With the kernel's default, members flap from about 32 agents on. */
const neighbours = { entries: 16_384, generation: "bench" };

type Options = ReturnType<typeof parseOptions>;

await main(async () => {
  await rejectOptionsConsumedByNpm("npm run bench", takesValue);
  const options = parseOptions(process.argv.slice(2));
  if (options.render !== undefined) {
    const results = JSON.parse(await readFile(options.render, "utf8")) as Results;
    await writeReport(results, dirname(options.render));
    return 0;
  }
  if (process.platform !== "linux" || process.getuid?.() !== 0) {
    throw new UserError(
      "The bench needs root on Linux: a hundred agents on one host overflow the kernel's neighbour " +
        "table unless its thresholds are raised for the run.",
    );
  }
  const chosen = chosenEngine(process.env);
  if (!isLocalEngine(chosen?.host)) {
    throw new UserError(
      `The bench measures this machine's engine, but ${chosen!.source} names another one.`,
    );
  }
  if (options.isFirstUp) {
    await measureFirstUp(options.scenarios, options.rounds);
    return 0;
  }
  await interruptible(async () => {
    await claimEntries(clientEngine(), "bench", neighbours);
    try {
      const { env } = await toolchain(clientEngine(), { haproxy: options.hasRollout });
      await onCleanEngine(env, (copy, setting) => measure(options, copy, setting));
    } finally {
      await releaseEntries(clientEngine(), "bench");
    }
  });
  return 0;
});

async function measure(options: Options, copy: ProjectCopy, setting: Setting): Promise<void> {
  if (options.isEveryday) await measureEveryday(options, copy, setting);
  if (options.hasRollout) await measureRollout(options, copy, setting);
  if (!options.isEveryday && !options.hasRollout) await measureContenders(options, copy, setting);
}

/** Measures the chosen contenders, and writes the results even when the run is interrupted. */
async function measureContenders(
  options: Options,
  copy: ProjectCopy,
  setting: Setting,
): Promise<void> {
  const { sizes, rounds, out, profile } = options;
  const { contenders, missing } = await findContenders(copy);
  for (const [name, why] of Object.entries(missing)) say(`${name} is missing: ${why}`);
  const hasLimit = options.contenders.includes("limit");
  const parallelismTried =
    hasLimit && options.parallelism === undefined ? await tryParallelisms(profile) : [];
  const limitParallelism = hasLimit ? (options.parallelism ?? best(parallelismTried)) : undefined;
  if (limitParallelism !== undefined) {
    say(`the limit creates ${limitParallelism} containers at once`);
    contenders.unshift(limit(limitParallelism));
  }
  const chosen = contenders.filter(({ name }) => options.contenders.includes(name));
  const tally = { measurements: [] as Measurement[], failures: [] as Failure[] };
  try {
    await measureRounds(chosen, options, tally);
  } finally {
    const parallelism = { limitParallelism, parallelismTried };
    const results = { ...setting, profile, rounds, sizes, ...parallelism, missing, ...tally };
    await mkdir(out, { recursive: true });
    await writeFile(join(out, "results.json"), `${JSON.stringify(results, undefined, 2)}\n`);
    await writeReport(results, out);
    say(`results are in ${out}`);
  }
}

/** The contenders other than the limit that are on this machine, and why the others are not. */
async function findContenders(copy: ProjectCopy) {
  const remedy = "`npm run bench:peers` builds it";
  const composeFolder = findProgram(composePeer);
  const provider = findProgram(terraformPeer);
  const hasTerraform = await run("terraform", ["version"]).then(
    () => true,
    () => false,
  );
  const contenders: Contender[] = [
    ...(composeFolder ? [compose(join(composeFolder, composePeer.program), copy)] : []),
    ...(provider && hasTerraform ? [terraform(provider, copy)] : []),
    plainPulumi(copy, "plain Pulumi"),
    plainPulumi(copy, "patched Pulumi"),
    ours(copy),
  ];
  const missing: Results["missing"] = {
    ...(composeFolder === undefined && { compose: `it was not built; ${remedy}` }),
    ...(provider === undefined && { terraform: `its provider was not built; ${remedy}` }),
    ...(!hasTerraform && { terraform: "terraform is not on the PATH" }),
  };
  return { contenders, missing };
}

async function writeReport(results: Results, folder: string): Promise<void> {
  await writeFile(join(folder, "results.md"), renderMarkdown(results));
  await writeFile(join(folder, "up.svg"), renderSvg(results));
}
