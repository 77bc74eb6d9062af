// Every place where a user can give a secret has a canary of its own, which must turn up only where it belongs. The tests
// run in order. `swarm/envFiles` has those of Swarm services and of a registry.
import { execFileSync } from "node:child_process";
import { chmodSync, globSync, mkdirSync, readFileSync, statSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { newKey } from "../../../lib/serf/keyring.ts";
import { docker } from "../../support/docker.ts";
import { containersOf, fieldOf } from "../support/inspect.ts";
import { selfSigned } from "../support/pebble/pebble.ts";
import { atOnce, PlainPulumi } from "../support/plainPulumi.ts";
import { projectWith, temporaryFolder } from "../support/stack.ts";
import { idle, serve } from "./apps/scripted.ts";

const [stack, port] = ["e2e-canaries", 18_890];
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 800_000 });
const pulumi = new PlainPulumi(project, stack);
const folder = temporaryFolder();

/** The groups with a program of the user's: an app, a workload, an app that waits for it, and a job. */
const programs = ["web", "db", "worker", "job"];

/** Of a program: a secret as a variable and as a file, a file of `files`, and two variables of its env file. */
const places = ["variable", "secret", "file", "envFile", "dotted"];

const canaries: Record<string, string> = Object.fromEntries(
  [
    ...programs.flatMap((group) => places.map((place) => `${group}.${place}`)),
    "build",
    "passphrase",
  ].map((name) => [name, `Cnry-${name.replace(".", "-")}-7Qx`]),
);

/** Everything that was printed or stored, by where. */
const texts = new Map<string, string>();

/** Also in base64, in which files are uploaded. Each alignment has a part that depends on nothing around it. */
function canariesIn(content: string | Buffer): string[] {
  const bytes = Buffer.from(content);
  const spellingsOf = (value: string) => [
    value,
    ...[0, 1, 2].map((skipped) => btoa(value.slice(skipped)).slice(0, -4)),
  ];
  return Object.keys(canaries).filter((name) =>
    spellingsOf(canaries[name]!).some((spelling) => bytes.includes(spelling)),
  );
}

/** What a careless program prints. The content of `files` is not masked, so it stays out. */
const tell = "env; cat /run/secrets/*; echo";

function programOf(group: string, script: string) {
  project.write(`${group}.txt`, canaries[`${group}.file`]!);
  project.write(
    `${group}.env`,
    `KEY=${canaries[`${group}.envFile`]!}\nURL=db://u:\${KEY}@db\napp.key=${canaries[`${group}.dotted`]!}\n`,
  );
  return {
    build: group === "web" ? { context: "./private", secrets: ["build"] } : "./plain",
    command: ["sh", "-c", `${tell}; ${script}`],
    secretEnvironment: { VARIABLE: `${group}-variable` },
    secrets: [`${group}-secret`],
    files: { "/etc/given": `./${group}.txt` },
    envFile: `${group}.env`,
    stopTimeout: 1,
    ...(group !== "job" && { minUptime: 1 }),
  };
}

async function setAll(flag: string, settings: Readonly<Record<string, string>>): Promise<void> {
  const pairs = Object.entries(settings).map((pair) => `${flag}=${pair.join("=")}`);
  await pulumi.succeed("config", "set-all", "--path", ...pairs);
}

beforeAll(async () => {
  project.writeImage("plain", []);
  project.writeImage("private", ["RUN --mount=type=secret,id=build cat /run/secrets/build"]);
  mkdirSync(project.path("handlers"));
  project.write(
    "handlers/tell",
    `#!/bin/sh\n{ ${tell}; } | grep Cnry\n[ "$SERF_EVENT" = query ]\n`,
  );
  chmodSync(project.path("handlers/tell"), 0o755);
  const web = {
    ...programOf("web", serve(8000)),
    port: 8000,
    check: "/",
    release: ["sh", "-c", tell],
  };
  const db = { ...programOf("db", serve(8000)), port: 8000, volumes: { data: "/data" } };
  project.configure(stack, {
    hostAgentIn: "container",
    joiners: 1,
    handlerFolder: "./handlers",
    groups: {
      web: { count: 1, app: web },
      db: { count: 1, workload: db, handlers: { tell: "query:tell,user:tell" } },
      worker: { count: 1, app: { ...programOf("worker", idle), after: ["db"] } },
      job: { count: 1, app: { ...programOf("job", "true"), schedule: "0 3 * * *" } },
    },
    balancer: { port, tls: { port: port + 1, certificate: "site" } },
  });
  project.variables = { PULUMI_CONFIG_PASSPHRASE: canaries["passphrase"]! };
  await pulumi.select();
  const { certificate, key } = await selfSigned(folder, "site.example");
  canaries["certificate"] = key.split("\n")[5]!;
  canaries["gossipKey"] = newKey();
  const ofPrograms = programs.flatMap((group) =>
    ["variable", "secret"].map(
      (place) => [`secrets.${group}-${place}`, canaries[`${group}.${place}`]!] as const,
    ),
  );
  await setAll("--secret", {
    ...Object.fromEntries(ofPrograms),
    "secrets.build": canaries["build"]!,
    "secrets.site": certificate + key,
    gossipKey: canaries["gossipKey"],
  });
});

async function record(name: string, ...args: string[]): Promise<string> {
  const { output } = await project.run(name, "--stack", stack, ...args);
  texts.set([name, ...args].join(" "), output);
  return output;
}

/** Deploys as CI does. */
async function reviewAndApply(title: string): Promise<void> {
  const review = await record("preview", "--markdown", `${title}.md`);
  expect(project.read(`${title}.md`), review).toContain("members");
  texts.set(`${title} json`, await pulumi.succeed("preview", "--json", "--show-sames"));
  const plan = `${title}.plan`;
  texts.set(
    `${title} diff`,
    await pulumi.succeed("preview", "--diff", "--refresh", "--save-plan", plan),
  );
  texts.set(
    `${title} up`,
    await pulumi.succeed("up", "--diff", "--refresh", "--plan", plan, ...atOnce),
  );
  for (const file of [`${title}.md`, plan]) texts.set(file, project.read(file));
}

function expectNoLeak(): void {
  for (const file of globSync([".serf/**", ".serf/state/.pulumi/**", "Pulumi.*.yaml"], {
    cwd: project.dir,
  })) {
    if (statSync(project.path(file)).isFile())
      texts.set(file, readFileSync(project.path(file), "latin1"));
  }
  const leaks = [...texts].flatMap(([place, text]) =>
    canariesIn(text).map((name) => `${name} in ${place}`),
  );
  texts.clear();
  expect(leaks).toEqual([]);
}

test("a first deployment stores and prints none", async () => {
  await reviewAndApply("first");
  expectNoLeak();
  const decrypted = await pulumi.succeed("stack", "export", "--show-secrets");
  expect(Object.keys(canaries).filter((name) => !canariesIn(decrypted).includes(name))).toEqual([
    "passphrase",
  ]);
});

test("each container can read only its own", async () => {
  const found: Record<string, string[]> = {};
  const expected: Record<string, string[]> = {};
  for (const name of Object.keys(await containersOf(stack))) {
    const { "serf.role": role = "", "serf.group": group = "" } = JSON.parse(
      await docker(["inspect", "--format={{json .Config.Labels}}", name]),
    ) as Record<string, string>;
    const isMember = ["seed", "joiner", "host"].includes(role);
    const isProgram = ["app", "job", "release"].includes(role) || (isMember && group === "db");
    const own = (...kinds: string[]) => (isProgram ? kinds.map((kind) => `${group}.${kind}`) : []);
    // This has the container's volumes too.
    found[name] = canariesIn(
      execFileSync("docker", ["cp", `${name}:/`, "-"], { maxBuffer: 2 ** 30 }),
    );
    expected[name] = [
      ...own("variable", "secret", "file"),
      ...(isMember && group === "balancer" ? ["certificate"] : []),
      ...(isMember ? ["gossipKey"] : []),
    ];
    found[`inspect ${name}`] = canariesIn(await docker(["inspect", name]));
    expected[`inspect ${name}`] = own("envFile", "dotted");
    texts.set(
      `image of ${name}`,
      await docker(["history", "--no-trunc", await fieldOf(name, "Image")]),
    );
  }
  expect(found).toEqual(expected);
  expect(
    Object.keys(canaries).filter((name) => !Object.values(found).flat().includes(name)),
  ).toEqual(["build", "passphrase"]);
  expectNoLeak();
});

test("no command prints one, although every program and a handler do", async () => {
  expect(await record("logs")).toContain("URL=[secret]");
  // Gossip may miss the member that answers.
  await expect
    .poll(() => record("query", "tell", "--expect", "all"), { timeout: 120_000 })
    .toContain("KEY=[secret]");
  expect(await record("event", "tell", "--wait")).toContain("KEY=[secret]");
  await record("query", "tell", "--json");
  for (const name of ["status", "drift", "members"]) {
    texts.set(name, await project.succeed(name, "--stack", stack));
    await record(name, "--json");
  }
  texts.set("stacks", await project.succeed("stacks"));
  await record("backup", "db", `${folder}/db.tar.gz`);
  await record("rollback", "--list");
  texts.set("outputs", await pulumi.succeed("stack", "output", "--show-secrets"));
  texts.set("history", await pulumi.succeed("stack", "history", "--json"));
  expectNoLeak();
});

test("nor does a change of the env files, which every program gets", async () => {
  for (const group of programs) {
    canaries[`${group}.changed`] = `Cnry-${group}-changed-7Qx`;
    const file = `${group}.env`;
    project.write(
      file,
      project.read(file).replace(canaries[`${group}.envFile`]!, canaries[`${group}.changed`]!),
    );
  }
  await reviewAndApply("changed");
  expectNoLeak();
  const inspected = await docker(["inspect", ...Object.keys(await containersOf(stack))]);
  for (const group of programs)
    expect(inspected).toContain(`URL=db://u:${canaries[`${group}.changed`]!}@db`);
  await pulumi.succeed("preview", "--refresh", "--expect-no-changes");
});

test("nor do failures, a rotation and a destroy", async () => {
  const working = project.read(`Pulumi.${stack}.yaml`);
  for (const program of ["web.app", "db.workload"]) {
    await setAll("--plaintext", { [`groups.${program}.command[2]`]: "env | grep Cnry; exit 3" });
    texts.set(program, await pulumi.fail("up", ...atOnce));
    expect(texts.get(program)).toContain("KEY=[secret]");
    await record("status");
    expectNoLeak();
    project.write(`Pulumi.${stack}.yaml`, working);
  }
  texts.set("repair", await pulumi.succeed("up", ...atOnce));
  expect(await record("rotateKey")).toContain("has rotated");
  texts.set("destroy", await pulumi.succeed("destroy", "--diff", ...atOnce));
  expectNoLeak();
});
