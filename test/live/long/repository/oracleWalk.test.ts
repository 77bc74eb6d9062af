import { chownSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { copyImage, moveCommand } from "../../../../lib/apps/compose/dataMoves.ts";
import { findCompose } from "../../../../lib/apps/compose/read.ts";
import { run } from "../../../../lib/host/run.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { containersWith } from "../../support/inspect.ts";
import { Project, removeRemains } from "../../support/project.ts";
import { walkSteps } from "../../support/walks.ts";
import { dockerfiles, probe, storeImage } from "./probe.ts";
import { generate, passwords, type Probe, user } from "./scenario.ts";

// Compose is the oracle: a generated project runs under Compose and as an imported stack, and both get the same change.
// Whatever the probes then report differently, the import must have printed. The tests of a seed run in order.

const firstSeed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);
const seeds = Array.from({ length: walkSteps(1, 2) }, (_, index) => firstSeed + index);

/** Also the name of the Compose project, and of its image. */
const stack = "e2e-oracle";
const ports = { compose: 18_291, stack: 18_292 };
const timeout = 600_000;

const skipReason =
  process.getuid?.() === 0
    ? await findCompose().then(() => undefined, String)
    : "only root can give a folder to another user";

describeUnless(skipReason, "an imported stack beside Compose", () => {
  describe.each(seeds)("seed %i", (seed) => {
    const { files, probes, names } = generate(seed, stack);
    let project: Project;
    let busybox: string;
    let printed: string;

    function writeFiles(folder: string, texts: Readonly<Record<string, string>>): void {
      for (const [file, text] of Object.entries(texts)) {
        const path = project.path(folder, file);
        mkdirSync(dirname(path), { recursive: true });
        writeFileSync(path, text.replace("BUSYBOX", busybox));
      }
    }

    function writeVersion(version: number): void {
      const texts = Object.entries(files).map(
        ([file, text]) => [file, text.replace("VERSION", String(version))] as const,
      );
      writeFiles(stack, Object.fromEntries(texts));
    }

    async function compose(...args: string[]): Promise<void> {
      const [program, ...prefix] = await findCompose();
      const env = { ...process.env, SITE_PORT: String(ports.compose) };
      await run(program, [...prefix, "--project-directory", project.path(stack), ...args], {
        env,
        timeout,
      });
    }

    async function composeUp(): Promise<void> {
      await compose("build");
      await compose("up", "--detach");
      const wait = "until wget -q -O /dev/null http://127.0.0.1:8000/role; do sleep 1; done";
      for (const probe of probes)
        await docker(["exec", inCompose(probe), "sh", "-c", wait], 60_000);
    }

    const inCompose = ({ service }: Probe) => `${stack}-${service}-1`;
    const inStack = async ({ group }: Probe) =>
      (await containersWith(stack, { role: "app", group }))[0]!;
    const ask = (container: string, ...args: string[]) =>
      docker(["exec", container, "sh", "/app/probe.sh", ...args], 60_000);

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
      const [decisions] = printed.split("To copy the data");
      const unexplained: string[] = [];
      for (const probe of probes) {
        const expected = await factsOf(inCompose(probe), probe);
        const actual = await factsOf(await inStack(probe), probe);
        // The oracle itself must work, or both could fail alike.
        expect(expected.get("reach db")).toBe("db");
        if (probe.service !== "db") expect(expected.get("steps")).toContain(`migrate-${version}`);
        const isPrinted = (fact: string) =>
          (fact === "host name" && /all services: .*host name/.test(printed)) ||
          (fact === "privileges" && /all services: .*privileges/.test(printed)) ||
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
      project.exit(code, "import", project.path(stack, "compose.yaml"), "--stack", stack);

    /** No registry is needed for an image that is here already. */
    const withBusybox = (line: string) => line.replace(` ${copyImage} `, ` ${busybox} `);

    async function removeVolumes(): Promise<void> {
      const volumes = await docker(["volume", "ls", "--quiet", "--filter", `name=^serf-${stack}-`]);
      for (const volume of volumes.split("\n").filter(Boolean))
        await docker(["volume", "rm", volume]);
    }

    beforeAll(async () => {
      await removeRemains(stack);
      await removeVolumes();
      busybox = await busyboxImage();
      project = new Project(timeout);
      project.variables = { SITE_PORT: String(ports.stack) };
      writeFiles("store", { Dockerfile: dockerfiles.store, "probe.sh": probe });
      await docker(["build", "--quiet", "--tag", storeImage, project.path("store")], timeout);
      writeVersion(1);
      mkdirSync(project.path(stack, "inbox"));
      chownSync(project.path(stack, "inbox"), user, user);
      await composeUp();
    });

    afterAll(async () => {
      await compose("down", "--volumes", "--timeout=1");
      await removeRemains(stack);
      await removeVolumes();
      await project.remove();
      await docker(["image", "rm", "--force", storeImage, stack, `${stack}-${probes[1]!.service}`]);
    });

    test("the import asks for decisions, and has no password in plain text", async () => {
      // One folder stays empty, so that only its owner is to be taken along, and one keeps looking like code.
      await write("early", inCompose, "/app/inbox", "/app/templates");
      printed = await importFile(2);
      expect(printed).toContain(`serf-${stack}-db-0-shared:/to`);
      const text = printed + project.read(`Pulumi.${stack}.yaml`);
      for (const password of passwords) expect(text).not.toContain(password.slice(0, 8));
    });

    test("the printed commands copy the data, and refuse to do so twice", async () => {
      const commands = printed.match(/(?<=^ {4})docker.*/gm)!.map(withBusybox);
      for (const line of commands) await run("sh", ["-c", line], { timeout });
      await expect(run("sh", ["-c", commands.at(-1)!], { timeout })).rejects.toThrow();
    });

    test("a command fails if its source is missing, and does not create it", async () => {
      const [volume, folder] = [`serf-${stack}-missing`, project.path('a,"b": c')];
      const copy = (from: string) =>
        run("sh", ["-c", withBusybox(moveCommand({ from, to: `serf-${stack}-odd` }))], { timeout });
      for (const from of [volume, folder, volume, folder])
        await expect(copy(from)).rejects.toThrow();
      mkdirSync(folder);
      await copy(folder);
    });

    test("a command finds an anonymous volume whose name the import could not see", async () => {
      const to = `serf-${stack}-copy`;
      const line = moveCommand({ container: `${stack}-db-1`, from: "/store", to });
      await run("sh", ["-c", withBusybox(line)], { timeout });
      expect(
        await docker(["run", "--rm", `--volume=${to}:/to`, busybox, "ls", "/to"], timeout),
      ).toBe("early-db\n");
    });

    test("the stack starts with what the containers have under Compose", async () => {
      await composeUp();
      await project.succeed("start", "--stack", stack);
      await write("first", inCompose);
      await write("first", inStack);
      await expectOnlyPrintedDifferences(1);
    });

    test("the site gets the headers of a proxy on the host", async () => {
      for (const port of Object.values(ports)) {
        const headers = { "X-Forwarded-Proto": "https" };
        const response = await fetch(`http://127.0.0.1:${port}/cgi-bin/protocol`, { headers });
        expect(await response.text(), String(port)).toBe("https\n");
      }
    });

    test("a change reaches every service after its migrations, and the data stays", async () => {
      writeVersion(2);
      await composeUp();
      await project.succeed("start", "--stack", stack);
      await expectOnlyPrintedDifferences(2);
      await project.expectNoChange(stack);
    });

    test("a second import prints what has changed in the Compose file, and writes nothing", async () => {
      const before = project.read(`Pulumi.${stack}.yaml`);
      // With what the probes have written there under Compose, the folder would now count as data.
      for (const { service } of probes)
        rmSync(project.path(stack, "templates", `first-${service}`), { force: true });
      const changed = files["compose.yaml"]!.replace('"007"', '"008"').replace("Vx9", "Wy0");
      writeFiles(stack, { "compose.yaml": changed });
      const output = await importFile(1);
      expect(output).not.toContain(":/to");
      const [changes] = output.split(/Decide before|What else differs/);
      expect(changes!.match(/^ {2}- .*/gm)).toEqual([
        expect.stringMatching(/environment\.ZEROS: "007" .* "008"/),
        expect.stringMatching(/secrets\.stripe_key_live: has another value$/),
      ]);
      expect(project.read(`Pulumi.${stack}.yaml`)).toBe(before);
    });
  });
});
