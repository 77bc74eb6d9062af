/** Times the first `up` on an empty engine; see test/bench/README.md. */
import { readFile, writeFile } from "node:fs/promises";
import { cpus } from "node:os";
import { join } from "node:path";
import { toolchain } from "../../../cli/setup/toolchain.ts";
import { clientEngine, pingEngine } from "../../../lib/docker/engine.ts";
import { run } from "../../../lib/system/run.ts";
import { startDockerd } from "../../live/support/hosts/dockerd.ts";
import { Site, siteFolder } from "../../live/support/hosts/site.ts";
import { median } from "../report/figures.ts";
import { runChild } from "../support/child.ts";
import { copyProject } from "../support/projectCopy.ts";
import { interruptible, say } from "../support/run.ts";
import { scenarios } from "./scenarios.ts";

const network = { name: "serf-first", prefix: "10.213.89" };
const document = "docs/reference/performance.md";

/** Gives the engine of a simulated host its base images, and prints the toolchain's environment. */
const setup = `
  import { toolchain } from "./cli/setup/toolchain.ts";
  import { clientEngine } from "./lib/docker/engine.ts";
  console.log(JSON.stringify((await toolchain(clientEngine(), { haproxy: true })).env));`;

/** Only a run of all scenarios is published. */
export async function measureFirstUp(chosen: readonly string[], rounds: number): Promise<void> {
  const times = new Map(chosen.map((name) => [name, [] as number[]]));
  // Also for this machine's engine, which turns IP forwarding on.
  await toolchain(clientEngine());
  const version = await pingEngine(clientEngine(), 6000);
  delete process.env["DOCKER_CONTEXT"];
  delete process.env["DOCKER_HOST"];
  await interruptible(async () => {
    for (let round = 0; round < rounds; round++) {
      for (const [name, seconds] of times) {
        seconds.push(await measure(name));
        say(`${name}: ${seconds.at(-1)!.toFixed(1)} s`);
      }
    }
  });
  if (times.size === Object.keys(scenarios).length) await publish(times, version);
}

/** Returns the seconds that a scenario takes on a new host, whose engine has only the base images. */
async function measure(name: string): Promise<number> {
  const folder = siteFolder(network);
  const site = await Site.open(network);
  try {
    const host = await site.host(network.name, 2);
    await startDockerd(host, join(folder, "docker"), {}, () => host.run("docker", ["version"]));
    const node = [process.execPath, "--input-type=module", "--eval", setup];
    const [file, ...args] = [...host.commandIn(process.cwd()), ...node];
    const printed = await run(file!, args, { timeout: 900_000 });
    const copy = await copyProject(JSON.parse(printed) as NodeJS.ProcessEnv, folder);
    const runThere = (...command: string[]) =>
      runChild([...host.commandIn(copy.dir), ...command], { env: copy.env });
    const command = await scenarios[name]!.prepare(copy, runThere);
    const start = performance.now();
    await runThere(...command);
    return (performance.now() - start) / 1000;
  } finally {
    await site.close();
  }
}

async function publish(times: ReadonlyMap<string, readonly number[]>, version: string) {
  const base = median(times.get("default")!)!;
  const rows = [...times].map(([name, seconds]) => {
    const time = median(seconds)!;
    return `| ${scenarios[name]!.title} | ${time.toFixed(0)} s | ${(time / base).toFixed(2)} |`;
  });
  const machine = `${cpus().length} cores of ${cpus()[0]!.model}, Docker engine ${version}`;
  const text = [
    "| on an empty engine | time | ratio |\n| --- | --: | --: |",
    ...rows,
    `\nMeasured on ${new Date().toISOString().slice(0, 10)}: ${machine}; rounds: ${times.get("default")!.length}.`,
  ].join("\n");
  const section = /(?<=<!-- first up: .* -->\n)[^]*?(?=<!-- end of first up -->)/;
  await writeFile(document, (await readFile(document, "utf8")).replace(section, `\n${text}\n\n`));
  await run("node_modules/.bin/prettier", ["--write", document]);
  say(`the results are in ${document}`);
}
