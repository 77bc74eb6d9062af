import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import {
  filesWith,
  marker,
  printSecrets,
  setSecrets,
  withSecrets,
} from "../../support/markedSecrets.ts";
import { atOnce } from "../../support/plainPulumi.ts";
import { containersWith, fieldOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { idle, scriptedGroup, ScriptedStack, serve } from "./scripted.ts";

// What Pulumi and the commands show and store of apps that print their secrets and control characters.
// engine/releases/output.test.ts has more failures. The tests run in order.

const stack = "e2e-output";
const project = projectWith({ [stack]: {} }, { isUp: false });
const site = new ScriptedStack(project, stack);

/** A secret that an app makes up, so that nobody can mask it, and the script that prints it. */
const [token, printToken] = ["token-4242", "echo token-$((42 * 101))"];

const xs = (count: number) => `head -c ${count} /dev/zero | tr '\\0' x`;

/** Docker splits this line within the password. */
const printSplit = `{ ${xs(16_384 - 10)}; echo "$PASSWORD"; }`;

const web = {
  script: `${printSecrets}; ${printSplit}; printf '10%%\\rFATAL: disk full\\n\\033WARN\\n'; ${serve(8000)}`,
  app: {
    ...withSecrets,
    port: 8000,
    release: ["sh", "-c", `${printSecrets}; ${printToken}`],
    checkCommand: `[ ! -e /broken ] || { ${printSecrets}; exit 1; }`,
  },
};

function declare(script: string, app: object = {}): void {
  const job = scriptedGroup(printSecrets, { ...withSecrets, schedule: "0 0 1 1 *" });
  site.declareGroups({ web: scriptedGroup(script, { ...web.app, ...app }), job });
}

function expectMasked(output: string): void {
  expect(output).toContain("key: [secret]");
  expect(output).not.toContain(marker);
}

function expectNothingStored(): void {
  const written = (text: string) => filesWith(project, text, "plan.json", "review.md", "Pulumi.*");
  expect([...written(marker), ...written(token)]).toEqual([]);
  // The search does reach the state, its history and its backups.
  expect(written("secretEnvironment").join()).toMatch(
    /(?=.*stacks\/)(?=.*history\/)(?=.*backups\/)/,
  );
}

beforeAll(async () => {
  await site.pulumi.select();
  site.declare({});
  await setSecrets(project, stack);
});

test("`pulumi up` masks the output of a release command, and stores it encrypted", async () => {
  declare(web.script, { environment: { VERSION: "first" } });
  const output = await site.pulumi.succeed("up", "--yes", "--diff");
  expectMasked(output);
  expect(output).toContain(token);
  expectNothingStored();
});

test("a saved plan and a review have nothing that an app has printed, and `npm start` masks it", async () => {
  declare(web.script);
  const plan = project.path("plan.json");
  const files = ["--save-plan", plan, "--markdown", project.path("review.md")];
  const output = await project.succeed("preview", "--stack", stack, ...files);
  expect(output).not.toMatch(new RegExp(`${marker}|${token}`));
  expect(filesWith(project, "web-1-app", "plan.json")).toContain("plan.json");
  const started = await project.succeed("start", "--stack", stack, "--plan", plan);
  expectMasked(started);
  expect(started).toContain(token);
  expectNothingStored();
});

test("`logs` masks the secrets of instances, release commands and jobs, and loses no word", async () => {
  await docker(["start", "--attach", ...(await containersWith(stack, { role: "job" }, "--all"))]);
  const log = await project.succeed("logs", "--stack", stack, "--apps");
  const { child, ended } = project.start("logs", "web-1", "--stack", stack, "--follow");
  let followed = "";
  child.stdout!.on("data", (text: string) => (followed += text));
  await expect
    .poll(() => followed, { timeout: 30_000 })
    .toMatch(/(?=.*WARN)(?=.*key:)/s)
    .finally(() => child.kill());
  await ended;

  for (const source of ["web-1 app", "web release", "job-1 app"]) {
    expect(log).toMatch(new RegExp(`^${source} +password: \\[secret\\]$`, "m"));
  }
  for (const output of [log, followed]) {
    expectMasked(output);
    expect(output).toMatch(/^web-1 app +x{16374}\[secret\]$/m);
    expect(output).toMatch(/^web-1 app +10%\\rFATAL: disk full\nweb-1 app +\\u001bWARN$/m);
  }
});

test("output that an earlier version has stored in plain text is encrypted by an `up` that changes nothing", async () => {
  const state = JSON.parse(await site.pulumi.succeed("stack", "export")) as {
    deployment: { resources: { urn: string; outputs: object }[] };
  };
  const release = state.deployment.resources.find(({ urn }) => urn.endsWith(":Command::release"))!;
  Object.assign(release, { additionalSecretOutputs: [] });
  Object.assign(release.outputs, { stderr: token });
  project.write("earlier.json", JSON.stringify(state));
  await site.pulumi.succeed("stack", "import", "--file", "earlier.json");
  expect(await site.pulumi.succeed("stack", "export")).toContain(token);

  await site.pulumi.succeed("up", "--yes", "--expect-no-changes");
  expect(await site.pulumi.succeed("stack", "export")).not.toContain(token);
  expect(await site.pulumi.succeed("stack", "export", "--show-secrets")).toContain(token);
});

test("an instance that becomes unhealthy reveals nothing to `up`, `status` or `drift`", async () => {
  const [instance = ""] = await site.running("web");
  await site.exec("web", "touch /broken");
  expectMasked(await site.pulumi.fail("up", ...atOnce));
  const health = () => fieldOf(instance, "State.Health.Status");
  await expect.poll(health, { timeout: 60_000, interval: 1000 }).toBe("unhealthy");
  expectMasked(await project.refuse("status", "--stack", stack));
  expect(await project.refuse("drift", "--stack", stack)).not.toContain(marker);
});

test("the error of a build has no secret", async () => {
  site.writeImage(
    "private",
    "RUN --mount=type=secret,id=key sed 's/^/key: /' /run/secrets/key; exit 1",
  );
  declare(idle, { build: { context: "./private", secrets: ["key"] } });
  const output = await site.refuse();
  expect(output).toContain("[secret]");
  expect(output).not.toContain(marker);
  expectNothingStored();
});
