import { chmodSync, chownSync, mkdirSync } from "node:fs";
import { beforeAll, describe, expect, test } from "vitest";
import { moveCommand } from "../../../../lib/apps/compose/dataMoves.ts";
import { findCompose } from "../../../../lib/apps/compose/read.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { eventually } from "../../support/hosts/eventually.ts";
import { whyHostsUnavailable } from "../../support/hosts/site.ts";
import { walkSteps } from "../../support/walks.ts";
import { machines, stack } from "../peers/machines.ts";
import { busybox, ComposeHost, folder, ports, projectName } from "./composeHost.ts";
import { generate, passwords, privateFiles, type Probe, user } from "./scenario.ts";

// Compose is the oracle: a generated project runs under Compose and as an imported stack, and both get the same change.
// Whatever the probes then report differently, the import must have printed. The tests of a seed run in order.

const firstSeed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);
const seeds = Array.from({ length: walkSteps(2) }, (_, index) => firstSeed + index);

const stackFile = `Pulumi.${stack}.yaml`;
const unretired = "Containers of the imported Compose project";
const soon = { timeout: 120_000, interval: 2000 };

const skipReason = whyHostsUnavailable() ?? (await findCompose().then(() => undefined, String));

describeUnless(skipReason, "an imported stack beside Compose", () => {
  describe.each(seeds)("seed %i", (seed) => {
    const { files, probes, names } = generate(seed, "site");
    const { machine } = machines(9, { userlandProxy: { machine: true } });
    const { project } = machine;
    const host = new ComposeHost(machine);
    let printed: string;

    function writeVersion(version: number): void {
      const texts = Object.entries(files).map(
        ([file, text]) => [file, text.replace("VERSION", String(version))] as const,
      );
      host.writeFiles(folder, Object.fromEntries(texts));
    }

    const containersWith = async (...labels: string[]) =>
      (
        await machine.docker("ps", "--quiet", ...labels.map((label) => `--filter=label=${label}`))
      ).trim();
    const inCompose = ({ service }: Probe) => `${projectName}-${service}-1`;
    const inStack = ({ group }: Probe) => containersWith("serf.role=app", `serf.group=${group}`);
    const ask = (container: string, ...args: string[]) =>
      machine.docker("exec", container, "sh", "/app/probe.sh", ...args);

    async function waitForProbes(containerOf: (probe: Probe) => string | Promise<string>) {
      for (const probe of probes) {
        const isReady = async () => ask(await containerOf(probe), "ready").catch(() => undefined);
        await eventually(`An answer of ${probe.service}`, soon.timeout, isReady, 500);
      }
    }

    async function composeUp(): Promise<void> {
      await host.compose("build");
      await host.compose("up --detach");
      await waitForProbes(inCompose);
    }

    /** @param except the paths to leave alone. A tmpfs always is, since it keeps files only while a container happens to run. */
    async function write(
      text: string,
      containerOf: (probe: Probe) => string | Promise<string>,
      ...except: string[]
    ) {
      for (const probe of probes) {
        const folders = probe.paths.filter((path) => !["/scratch", ...except].includes(path));
        await ask(await containerOf(probe), "write", `${text}-${probe.service}`, ...folders);
      }
    }

    async function factsOf(container: string, { service, paths }: Probe) {
      const reached = service === "web" ? [...names, "mysql"] : names;
      const lines = (await ask(container, "report", ...paths, "--", ...reached))
        .trimEnd()
        .split("\n");
      return new Map(lines.map((line) => line.split(/=(.*)/s, 2) as [string, string]));
    }

    async function expectOnlyPrintedDifferences(version: number): Promise<void> {
      const [decisions] = printed.split("Before the first start, retire");
      const unexplained: string[] = [];
      for (const probe of probes) {
        const expected = await factsOf(inCompose(probe), probe);
        const actual = await factsOf(await inStack(probe), probe);
        // The oracle itself must work, or both could fail alike.
        expect(expected.get("reach db")).toBe("db");
        if (expected.get("version") !== "old")
          expect(expected.get("steps")).toContain(`migrate-${version}`);
        const isPrinted = (fact: string) =>
          (fact === "host name" && /all services: .*host name/.test(printed)) ||
          (fact === "privileges" && /all services: .*privileges/.test(printed)) ||
          (fact === "predecessor" &&
            probe.paths.length === 0 &&
            /all services: .*overlap/.test(printed)) ||
          probe.excuses.some(
            (excuse) =>
              excuse.fact === fact &&
              new RegExp(`- ([^,]* )?${probe.service}( [^,]*)?, ${excuse.line.source}`).test(
                excuse.isSerious ? decisions! : printed,
              ),
          );
        for (const fact of new Set([...expected.keys(), ...actual.keys()])) {
          if (expected.get(fact) === actual.get(fact) || isPrinted(fact)) continue;
          unexplained.push(
            `${probe.service}, ${fact}: ${String(actual.get(fact))} instead of ${String(expected.get(fact))}`,
          );
        }
      }
      expect(unexplained, printed).toEqual([]);
    }

    const importFile = (code: number) =>
      project.exit(code, "import", project.path(folder, "compose.yaml"));

    beforeAll(async () => {
      project.variables = { SITE_PORT: String(ports.stack) };
      await host.startRegistry();
      await host.buildStores();
      writeVersion(1);
      mkdirSync(project.path(folder, "inbox"));
      for (const file of ["inbox", ...privateFiles])
        chownSync(project.path(folder, file), user, user);
      for (const file of privateFiles) chmodSync(project.path(folder, file), 0o600);
      await composeUp();
    });

    test("the import asks for decisions, and has no password in plain text", async () => {
      // One folder stays empty, so that only its owner is to be taken along. Another gets its files after the import.
      await write("early", inCompose, "/app/inbox", "/dumps");
      printed = await importFile(2);
      await write("late", inCompose, "/app/inbox");
      expect(printed).not.toContain("differs from the stack");
      expect(printed).toContain(`serf-${stack}-db-0-shared:/to`);
      const text = printed + project.read(stackFile);
      for (const password of passwords) expect(text).not.toContain(password.slice(0, 8));
    });

    test("the printed commands copy the data, and refuse to do so twice", async () => {
      const commands = printed.match(/(?<=^ {4})docker.*/gm)!;
      for (const line of commands) await host.run(line);
      await expect(host.run(commands.at(-1)!)).rejects.toThrow("Not copied");
    });

    test("a command fails if its source is missing, and does not create it", async () => {
      const [volume, source] = ["missing", project.path('a,"b": c')];
      const copy = (from: string) => host.run(moveCommand({ from, to: "odd" }));
      for (const from of [volume, source, volume, source])
        await expect(copy(from)).rejects.toThrow();
      mkdirSync(source);
      await copy(source);
    });

    test("a command finds an anonymous volume whose name the import could not see", async () => {
      await host.run(moveCommand({ container: `${projectName}-db-1`, from: "/store", to: "copy" }));
      expect(await host.run(`docker run --rm --volume=copy:/to ${busybox} ls /to`)).toBe(
        "early-db\nlate-db\n",
      );
    });

    test("after a reboot the stack runs, and no container of Compose does", async () => {
      await host.tagStores("new");
      // A process would not return by itself.
      project.write(
        stackFile,
        project.read(stackFile).replace(/^config:\n/m, "$&  serf:hostAgent: false\n"),
      );
      const output = await project.succeed("start");
      expect(output).not.toContain(unretired);
      expect(output).not.toContain("has not been copied");
      await machine.reboot();
      await waitForProbes(inStack);
      expect(await containersWith("com.docker.compose.oneoff")).toBe("");
      await expect.poll(() => project.run("status"), soon).toMatchObject({ code: 0 });
      await host.startRegistry();
    });

    test("the printed command brings Compose back, and the stack has what its containers have", async () => {
      // The tags have moved, and must not be followed.
      await host.run(/(?<=`)docker update .*(?=`)/.exec(printed)![0]);
      await waitForProbes(inCompose);
      await write("first", inCompose);
      await write("first", inStack);
      await expectOnlyPrintedDifferences(1);
    });

    test("the site gets the headers of a proxy on the host", async () => {
      for (const port of Object.values(ports)) {
        const wget = `wget -q -O - --header 'X-Forwarded-Proto: https' http://127.0.0.1:${port}/cgi-bin/protocol`;
        expect(
          await host.run(`docker run --rm --network=host ${busybox} ${wget}`),
          String(port),
        ).toBe("https\n");
      }
    });

    test("a change reaches every service after its migrations, and the data and the other images stay", async () => {
      writeVersion(2);
      await host.tagStores("old");
      await composeUp();
      await host.tagStores("new");
      expect(await project.succeed("start")).toContain(unretired);
      await expectOnlyPrintedDifferences(2);
      await project.expectNoChange(stack);
      // Otherwise nothing would depend on the note about overlapping containers.
      const beat = probes.find(({ service }) => service === "beat")!;
      expect((await factsOf(await inStack(beat), beat)).get("predecessor")).toBe("beat");
    });

    test("`status` fails for containers that were only stopped, and its command retires them", async () => {
      await host.compose("stop");
      const output = await project.exit(1, "status");
      await host.run(/(?<=`)docker stop .*?(?=`)/.exec(output)![0]);
      await project.succeed("status");
    });

    test("a second import prints what has changed in the Compose file, and writes nothing", async () => {
      const before = project.read(stackFile);
      const changed = files["compose.yaml"]!.replace('"007"', '"008"').replace("Vx9", "Wy0");
      host.writeFiles(folder, { "compose.yaml": changed });
      const output = await importFile(1);
      expect(output).not.toContain(":/to");
      const [changes] = output.split(/Decide before|What else differs/);
      expect(changes!.match(/^ {2}- .*/gm)).toEqual([
        expect.stringMatching(/environment\.ZEROS: "007" .* "008"/),
        expect.stringMatching(/secrets\.stripe_key_live: has another value$/),
      ]);
      expect(project.read(stackFile)).toBe(before);
    });
  });
});
