import { beforeAll, expect, test } from "vitest";
import { filesOfArchive, getArchive } from "../../../../lib/docker/archive.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { respellingsIn } from "../../../../lib/settings/stackFile.ts";
import { docker } from "../../../support/docker.ts";
import { containersOf, containersWith } from "../../support/inspect.ts";
import { atOnce, PlainPulumi } from "../../support/plainPulumi.ts";
import { projectWith } from "../../support/stack.ts";

// One table of awkward values in every kind of user's container, under plain Pulumi. The tests run in order.

const stack = "e2e-values";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const pulumi = new PlainPulumi(project, stack);

const values = [
  "",
  " ",
  "--",
  "-node=other",
  "a=b",
  "two\nlines\n",
  `'single' "double" \\`,
  "$HOME ${HOME} $(id) `id` %s {{.Node.ID}} *",
  "0022",
  "żółć 🐳",
  "long".repeat(500),
  "",
];

const byName = (prefix: string) =>
  Object.fromEntries(values.map((value, index) => [`${prefix}${index}`, value]));

const secrets = { EMPTY: "", LINES: "\nit's $HOME\n\n" };

/** Saves what its process was started with. */
const report = `#!/bin/sh
mkdir /tmp/report; cd /tmp/report
cat /proc/$$/cmdline > arguments; cat /proc/$$/environ > environment; id -un > user
case $(hostname) in job-* | *-release) exit; esac
trap exit TERM; while :; do sleep 1 & wait $!; done`;

const plain = { build: "./report", command: values, environment: byName("V"), user: "guest" };
const withSecrets = { ...plain, secretEnvironment: { EMPTY: "EMPTY", LINES: "LINES" } };
const quick = { minUptime: 0, stopTimeout: 2 };

function declaredGroups() {
  // The provider compares only the first binding of a port, and the engine lists them in any order.
  const ports = ["18873:80", "18871:80", "18872:80"];
  const app = (settings: object) => ({ count: 1, app: settings });
  return {
    member: { count: 1, workload: { ...withSecrets, ports } },
    // Only an app with secrets runs behind a shell.
    wrapped: app({ ...withSecrets, ...quick, release: values }),
    direct: app({ ...plain, ...quick, release: values, checkCommand: ["test", "-z", ""] }),
    reset: app({ ...plain, ...quick, entrypoint: [""], command: ["/report", ...values] }),
    job: app({ ...withSecrets, schedule: "@yearly" }),
  };
}

/** @param assignments as `KEY=VALUE`. */
const setAll = (kind: "--secret" | "--plaintext", ...assignments: readonly string[]) =>
  pulumi.succeed("config", "set-all", "--path", ...assignments.flatMap((text) => [kind, text]));

beforeAll(async () => {
  const steps = [
    "COPY report /report",
    "RUN chmod 755 /report; mkdir -p /tmp; chmod 1777 /tmp; echo guest:x:405:405::/:/bin/sh >> /etc/passwd",
    'ENTRYPOINT ["/report"]',
    'CMD ["default"]',
  ];
  project.writeImage("report", steps, { report });
  project.configure(stack, { hostAgent: false, groups: declaredGroups() });
  await pulumi.select();
  const assignments = Object.entries(secrets).map(([name, value]) => `secrets.${name}=${value}`);
  await setAll("--secret", ...assignments);
  await pulumi.succeed("up", ...atOnce);
  const [job] = await containersWith(stack, { role: "job" }, "--all");
  await docker(["start", "--attach", job!]);
}, 900_000);

test.for([
  ["joiner", "member", secrets],
  ["app", "wrapped", secrets],
  ["release", "wrapped", secrets],
  ["app", "direct", {}],
  ["release", "direct", {}],
  ["app", "reset", {}],
  ["job", "job", secrets],
] as const)("the %s of %s gets every value as it was written", async ([role, group, ofSecrets]) => {
  const [container] = await containersWith(stack, { role, group }, "--all");
  const files = await filesOfArchive(await getArchive(clientEngine(), container!, "/tmp/report"));
  const read = (name: string) =>
    files.find(({ path }) => path === `report/${name}`)!.content.toString();
  expect(read("arguments").split("\0")).toEqual(["/bin/sh", "/report", ...values, ""]);
  expect(read("environment").split("\0")).toEqual(
    expect.arrayContaining(
      Object.entries({ ...byName("V"), ...ofSecrets }).map((pair) => pair.join("=")),
    ),
  );
  expect(read("user")).toBe("guest\n");
});

test("none of them shows up as a change, or as drift", async () => {
  const offline = await project.succeed("preview", "--offline", "--stack", stack);
  expect(offline).toMatch(/\d+ unchanged/);
  expect(offline).not.toMatch(/to (create|update|replace|delete)/);
  await pulumi.succeed("preview", "--expect-no-changes", "--refresh");
  await project.succeed("drift", "--stack", stack);
});

test("a container that would not start is refused, and everything keeps running", async () => {
  const before = await containersOf(stack);
  const working = project.read(`Pulumi.${stack}.yaml`);
  await setAll(
    "--plaintext",
    "groups.job.app.entrypoint=/absent",
    "groups.job.app.user=guest:absent",
  );
  const output = await pulumi.fail("up", ...atOnce);
  expect(output).toContain(
    'groups.job.app.user is "guest:absent", but the image has no such group',
  );
  expect(output).toContain('groups.job.app runs "/absent", but the image has no such file');

  project.write(`Pulumi.${stack}.yaml`, working);
  await setAll("--plaintext", "groups.member.workload.user=absent");
  const refusal = 'groups.member.workload.user is "absent", but the image has no such user';
  expect(await pulumi.fail("preview")).toContain(refusal);
  // A new subnet would delete all members at once.
  await setAll("--plaintext", "subnet=172.29.87.0/24");
  expect(await pulumi.fail("up", ...atOnce)).toContain(refusal);
  expect(await containersOf(stack)).toEqual(before);
});

test("an unquoted value is reported if and only if Pulumi would pass on another integer or boolean", async () => {
  const sources = `0022 01234 089 0x1F 0X1f 0o17 0b11 -0b11 1_000 1e3 1E+3 +5 -0 00 3.0 3. .0 -007
    True FALSE true tRUE yes off 12 -3 0x 1e 1:30 _1`.split(/\s+/);
  const fileWith = (command: readonly string[]) =>
    `config:\n  serf:groups: { web: { count: 1, workload: { command: [${command.join(", ")}] } } }\n`;
  project.write("unquoted.yaml", fileWith(sources));
  const key = ["--config-file", "unquoted.yaml", "--path", "groups.web.workload.command"];
  const printed = await pulumi.succeed("config", "get", ...key);
  const passed = (JSON.parse(printed) as unknown[]).map(String);
  expect(
    sources.map(
      (source) =>
        /turns into (.*);/.exec(respellingsIn(fileWith([source]))[0]?.message ?? "")?.[1] ?? source,
    ),
  ).toEqual(passed);
});
