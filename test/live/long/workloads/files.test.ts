import { chmodSync, mkdirSync, rmSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { containersOf, fieldOf } from "../../support/inspect.ts";
import { atOnce, PlainPulumi } from "../../support/plainPulumi.ts";
import { projectWith } from "../../support/stack.ts";

// A workload that gets everything from its settings instead of its image, under plain Pulumi. The tests run in order.

const stack = "e2e-workload-files";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const pulumi = new PlainPulumi(project, stack);

const [first, second] = [`serf-${stack}-web-1`, `serf-${stack}-web-2`];
const inMember = (member: string, script: string) =>
  docker(["exec", "--user=0", member, "sh", "-c", script]);

/** With the four seconds before its stop signal, a slow stop takes longer than any default allows. */
const start = `#!/bin/sh
echo "started with $1 $MODE $(cat /run/secrets/token)"
stop() { [ -f /data/slow ] && rm /data/slow && date +%s > /data/stopping && sleep 17 && ls /data/conf > /data/stopped; exit; }
trap stop TERM; while :; do sleep 1 & wait $!; done`;

function writeScript(name: string, text: string): void {
  project.write(name, text);
  chmodSync(project.path(name), 0o755);
}

beforeAll(async () => {
  writeScript("start", start);
  writeScript("greet", "#!/bin/sh\necho hello\n");
  project.write("web.env", "MODE=fast\n");
  mkdirSync(project.path("conf"));
  for (const name of ["kept", "dropped"]) project.write(`conf/${name}`, "one");
  const workload = {
    image: await busyboxImage(),
    user: "1000",
    entrypoint: "/start",
    command: "serve",
    envFile: "web.env",
    secrets: ["token"],
    files: { "/start": "start", "/etc/serf/handlers/greet": "greet", "/data/conf": "conf" },
    volumes: { data: "/data" },
    minUptime: 1,
    stopTimeout: 30,
  };
  project.configure(stack, {
    hostAgent: false,
    maxUnavailable: 1,
    groups: { web: { count: 2, workload, handlers: { greet: "query:greet" } } },
  });
  await pulumi.select();
  await pulumi.succeed("config", "set", "--secret", "--path", "secrets.token", "token-marker");
  await pulumi.succeed("up", ...atOnce);
}, 900_000);

test("a user other than root runs the entrypoint and the handler, and `logs` masks the secret", async () => {
  expect(await docker(["logs", first])).toContain("started with serve fast token-marker");
  expect(await inMember(first, "serf query -timeout=2s greet")).toMatch(/web-2'?: hello/);
  const log = await project.succeed("logs", "--stack", stack, "web-1");
  expect(log).toContain("started with serve fast");
  expect(log).not.toContain("token-marker");
});

test("a file that would keep the member from starting is refused first", async () => {
  const before = await containersOf(stack);
  writeScript("start", start.replaceAll("\n", "\r\n"));
  expect(await pulumi.fail("up", ...atOnce)).toContain('"/start" has CRLF line endings');
  writeScript("start", start);
  writeScript("greet", "#!/bin/absent\n");
  expect(await pulumi.fail("up", ...atOnce)).toContain("handlers.greet needs /bin/absent");
  writeScript("greet", "#!/bin/sh\necho hello\n");
  expect(await containersOf(stack)).toEqual(before);
});

test("changed files replace one member after the other, and leave the workload's own data", async () => {
  const prepare = "chmod 777 /data; touch /data/slow /data/conf/own";
  await inMember(first, `${prepare}; echo edited > /data/conf/dropped`);
  await inMember(second, prepare);
  project.write("conf/kept", "two");
  rmSync(project.path("conf/dropped"));
  await pulumi.succeed("up", ...atOnce);

  const read = (member: string, command: string) => inMember(member, `cd /data; ${command}`);
  expect(await read(first, "ls conf; cat conf/kept")).toBe("dropped\nkept\nown\ntwo");
  expect(await read(second, "ls conf; cat conf/kept")).toBe("kept\nown\ntwo");
  // Each had the time to stop, and had its previous files until then.
  for (const member of [first, second])
    expect(await read(member, "cat stopped")).toBe("dropped\nkept\nown\n");
  const startedAt = Date.parse(await fieldOf(first, "State.StartedAt"));
  expect(1000 * Number(await read(second, "cat stopping"))).toBeGreaterThan(startedAt);
});

test("unchanged files replace nothing", async () => {
  project.write("conf/kept", "two");
  await pulumi.succeed("preview", "--expect-no-changes", "--refresh");
});
