import { type ChildProcessWithoutNullStreams as Child, spawn } from "node:child_process";
import { existsSync, globSync, readdirSync, readFileSync, readlinkSync } from "node:fs";
import { createInterface } from "node:readline";
import { beforeAll, expect, test, vi } from "vitest";
import { pause } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { randomNumbers } from "../../../support/random.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { remainsOf } from "../../support/inspect.ts";
import { projectWith, temporaryFolder } from "../../support/stack.ts";

// Signals to the real npm, with a backend whose stale locks no command releases. The tests run in order, so each one is also
// the next `start` of the one before.

const stack = "e2e-signals";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const backend = temporaryFolder();
const seed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);
const random = randomNumbers(seed);
const members = ["db-1", "db-2"].map((name) => `serf-${stack}-${name}`);

let image: string;
const versions = { db: 0, web: 0 };

function configure(): void {
  const program = (version: number, start = "") => ({
    image,
    command: ["sh", "-c", `${start} trap 'sleep 3; exit' TERM; sleep 9999 & wait # ${version}`],
  });
  const groups = {
    db: { count: 2, workload: { ...program(versions.db), minUptime: 1 } },
    web: { count: 1, app: { ...program(versions.web, "sleep 4; httpd -p 80;"), port: 80 } },
  };
  project.configure(stack, { joiners: 0, hostAgent: false, maxUnavailable: 1, groups });
}

/** The names and IDs of the stack's running containers. */
async function running(): Promise<string[]> {
  const filter = `--filter=label=serf.stack=${stack}`;
  return (await docker(["ps", filter, "--format={{.Names}} {{.ID}}"])).split("\n");
}

const locks = () => globSync(`${backend}/.pulumi/locks/**/*.json`);

/** The names of the processes that work in the project's folder, as npm, Pulumi and its plugins do. */
function processes(): string[] {
  // No glob, which can come back empty if any process exits meanwhile.
  const ids = readdirSync("/proc").filter((name) => /^\d+$/.test(name));
  return ids.flatMap((id) => {
    const folder = `/proc/${id}`;
    try {
      const isOwn = readlinkSync(`${folder}/cwd`).startsWith(project.dir);
      return isOwn ? readFileSync(`${folder}/comm`, "utf8") : [];
    } catch {
      return []; // It has exited, or is another user's.
    }
  });
}

/** Resolves at the first Docker event of this kind whose container's name matches. */
async function dockerEvent(kind: string, pattern: RegExp): Promise<void> {
  const filters = [`event=${kind}`, `label=serf.stack=${stack}`].map((text) => `--filter=${text}`);
  const format = "--format={{.Actor.Attributes.name}} {{.Actor.Attributes.signal}}";
  const events = spawn("docker", ["events", `--since=${Date.now() / 1000}`, format, ...filters]);
  for await (const line of createInterface(events.stdout)) if (pattern.test(line)) break;
  events.kill();
}

const ways = {
  "closing the terminal": (child: Child) => child.kill("SIGKILL"),
  "Ctrl-C in the terminal": (child: Child) => child.stdin.write("\x03"),
  "SIGINT to npm": (child: Child) => child.kill("SIGINT"),
  "SIGHUP to npm": (child: Child) => child.kill("SIGHUP"),
  "SIGTERM to the group": (child: Child) => process.kill(-child.pid!, "SIGTERM"),
};
type Way = keyof typeof ways;

/**
 * Runs an npm script, interrupts it, and expects that it leaves no process, and no lock that the next one keeps.
 *
 * @param moment an event, or what the script has printed by then.
 */
async function interrupt(script: string, way: Way, moment: Promise<unknown> | RegExp) {
  const line = `exec npm run ${script} --stack ${stack}`;
  const inherited = Object.entries(process.env).filter(
    ([name]) => !/^(PULUMI_|CI$|npm_)/.test(name),
  );
  const env = {
    ...Object.fromEntries(inherited),
    ...project.compileCache,
    ...project.variables,
    TERM: "xterm",
  };
  const options = { cwd: project.dir, env, detached: true };
  const child = way.includes("terminal")
    ? spawn(
        "script",
        ["--quiet", "--return", "--command", `stty cols 200 rows 50; ${line}`, "/dev/null"],
        options,
      )
    : spawn("sh", ["-c", line], options);
  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (text: Buffer) => (output += text.toString()));
  const reached =
    moment instanceof RegExp
      ? vi.waitUntil(() => moment.test(output), { timeout: 180_000, interval: 10 })
      : moment;
  await Promise.race([reached, new Promise((resolve) => child.once("exit", resolve))]);
  expect(child.exitCode, output).toBeNull();
  ways[way](child);
  await expect.poll(processes, { timeout: 180_000, interval: 1000 }).toEqual([]);
  if (!existsSync(project.path(".serf", `killed-${stack}`))) expect(locks(), output).toEqual([]);
  return { output, code: child.exitCode };
}

const within = (seconds: number) => () => pause(random() * seconds * 1000);

describeUnless(
  process.platform === "linux" ? undefined : "It needs /proc.",
  `with seed ${seed}`,
  () => {
    beforeAll(async () => {
      image = await busyboxImage();
      project.variables = {
        PULUMI_BACKEND_URL: `file://${backend}`,
        PULUMI_CONFIG_PASSPHRASE: "a passphrase",
      };
      configure();
    });

    test("a first start, which shows Pulumi's tree, survives the terminal", async () => {
      await interrupt(
        "start --",
        "closing the terminal",
        dockerEvent("start", /seed/).then(within(2)),
      );
      await project.succeed("start", "--stack", stack);
    });

    test("the next start releases the lock with which a signal has killed Pulumi", async () => {
      const isLocked = () => locks().length > 0;
      await interrupt(
        "start --",
        "SIGTERM to the group",
        vi.waitUntil(isLocked, { timeout: 120_000, interval: 2 }),
      );
      await project.succeed("start", "--stack", stack);
      expect(locks()).toEqual([]);
    });

    test.each(Object.keys(ways) as Way[])(
      "%s finishes one member, and begins no other",
      async (way) => {
        versions.db++;
        configure();
        const before = await running();
        const { output } = await interrupt(
          "start --",
          way,
          dockerEvent("kill", /db-\d 15/).then(within(3)),
        );
        const after = (await running()).filter((line) => members.includes(line.split(" ")[0]!));
        expect(after, output).toHaveLength(2);
        expect(
          after.filter((line) => before.includes(line)),
          output,
        ).toHaveLength(1);
      },
    );

    test("closing the terminal during a release leaves one version running", async () => {
      await project.succeed("start", "--stack", stack);
      versions.web++;
      configure();
      await interrupt(
        "start --",
        "closing the terminal",
        dockerEvent("start", /web-1-app/).then(within(3)),
      );
      expect((await running()).filter((line) => line.includes("web-1-app"))).toHaveLength(1);
      await project.succeed("start", "--stack", stack);
      await project.expectNoChange(stack);
    });

    // The Docker provider finishes its step, so no resource fails. Pulumi itself then fails only a run that has a program.
    test.each([
      ["up", /Container.*deleting/],
      ["destroy", /Network.*deleting/],
    ])("Ctrl-C in Pulumi's tree fails `%s` while it deletes", async (command, moment) => {
      project.configure(stack, { joiners: 3, hostAgent: false });
      await project.succeed("start", "--stack", stack);
      project.configure(stack, { joiners: 0, hostAgent: false });
      const script = `pulumi -- ${command} --yes --skip-preview --parallel 1`;
      const { code, output } = await interrupt(script, "Ctrl-C in the terminal", moment);
      expect(output).toContain("^C received");
      expect(output).not.toContain("deleting failed");
      expect(code, output).toBe(1);
    });

    test("a stop can be repeated after the terminal was closed", async () => {
      await project.succeed("start", "--stack", stack);
      await interrupt("stop -- --yes", "closing the terminal", dockerEvent("die", /./));
      await project.succeed("stop", "--yes", "--stack", stack);
      expect(await remainsOf(stack)).toEqual([]);
    });
  },
);
