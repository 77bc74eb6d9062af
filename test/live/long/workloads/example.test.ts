import { chmodSync, readFileSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { parse } from "yaml";
import { docker } from "../../../support/docker.ts";
import { ask } from "../../support/ask.ts";
import { containersOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { failuresDuring, hostileWeb } from "./exampleClients.ts";
import { renderedConfig, useLocalBaseImages, withLocalHaproxy } from "./exampleImages.ts";

// The example of the README: HAProxy's servers follow the membership. The tests run in order.

const stack = "e2e-haproxy";
const [port, releasedPort] = [18_801, 18_841];
const example = readFileSync("examples/stacks/Pulumi.haproxy.yaml", "utf8");
const template = "examples/haproxy/haproxy.cfg.tmpl";
const lb = `serf-${stack}-lb-1`;

const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });

beforeAll(async () => {
  await useLocalBaseImages(project);
  // Neither the clients nor HAProxy retry, so a request to a stopped server fails.
  project.write(template, project.read(template).replace("retries 2", "retries 0"));
  project.write("slow", "#!/bin/sh\nexec sleep 30\n");
  chmodSync(project.path("slow"), 0o755);
});

const clients = Array<string>(2).fill(`127.0.0.1:${port}`);

/** The load balancer in the README of 0.3.0. */
const released = {
  count: 1,
  workload: { build: "examples/haproxy/lb", port: 80, ports: [`${releasedPort}:80`] },
  handlers: { reconfigure: ["member-join", "member-leave", "member-failed"] },
};

/** Settings beside the example's. */
interface Changes {
  readonly web?: object;
  readonly balancer?: object;
  readonly groups?: object;
}

/** The load balancer's agent is always busy with a handler. */
async function deploy(count: number, { web, balancer, groups }: Changes = {}): Promise<string> {
  const { config } = parse(await withLocalHaproxy(example.replace("8080:", `${port}:`))) as {
    config: { "serf:groups": Record<"web" | "lb", { workload: object }> };
  };
  const declared = config["serf:groups"];
  const files = { "/etc/serf/handlers/slow": "./slow" };
  project.configure(stack, {
    maxUnavailable: 1,
    groups: {
      lb: {
        ...declared.lb,
        workload: { ...declared.lb.workload, files, ...balancer },
        handlers: { slow: { on: ["member-join", "member-update", "member-leave"], timeout: 60 } },
      },
      web: { count, tags: hostileWeb.tags, workload: { ...declared.web.workload, ...web } },
      ...groups,
    },
  });
  return await project.succeed("start", "--stack", stack);
}

const hostile = { command: hostileWeb.command };

const soon = { timeout: 40_000, interval: 500 };

async function answersAt(port: number): Promise<string[]> {
  const answers = new Set<string>();
  for (let request = 0; request < 12; request++) answers.add((await ask(port)).text);
  return [...answers].sort();
}

/** Expects HAProxy to have exactly these servers, and to send requests to each. */
async function expectServers(...indices: number[]): Promise<void> {
  const observe = async () => {
    const config = await docker(["exec", lb, "cat", renderedConfig]);
    return { configured: config.match(/web-\d+|evil/g), answers: await answersAt(port) };
  };
  const names = indices.map((index) => `web-${index}`);
  await expect
    .poll(observe, soon)
    .toEqual({ configured: names, answers: names.map((name) => `Hello from ${name}`) });
}

test("the stack file has at most 25 lines, and is the one in the documents", () => {
  expect(example.split("\n").length).toBeLessThanOrEqual(25);
  expect(readFileSync("docs/cluster/templates.md", "utf8")).toContain(
    example.replace(/^#.*\n/, ""),
  );
  const [, excerpt] = /```yaml\n(web:[^`]*)```/.exec(readFileSync("README.md", "utf8"))!;
  expect(parse(example)).toMatchObject({ config: { "serf:groups": parse(excerpt!) as object } });
});

test("HAProxy gets two servers, as does the load balancer of 0.3.0", async () => {
  await deploy(2, { groups: { released } });
  await expectServers(1, 2);
  await expect
    .poll(() => answersAt(releasedPort), soon)
    .toEqual(["Hello from web-1", "Hello from web-2"]);
});

test("no request fails in a rolling change", async () => {
  const before = await containersOf(stack);
  expect(await failuresDuring(clients, () => deploy(2, { web: hostile }))).toEqual([]);
  const after = await containersOf(stack);
  const replaced = Object.keys(after).filter((name) => after[name] !== before[name]);
  expect(replaced.sort()).toEqual([1, 2].map((index) => `serf-${stack}-web-${index}`));
  await expectServers(1, 2);
});

test("no request fails in scaling up to six servers with hostile tags, and HAProxy is not replaced for that", async () => {
  const before = await containersOf(stack);
  expect(await failuresDuring(clients, () => deploy(6, { web: hostile }))).toEqual([]);
  await expectServers(1, 2, 3, 4, 5, 6);
  expect(await containersOf(stack)).toMatchObject(before);
  const members = await docker(["exec", lb, "serf", "members"]);
  expect(members.match(/server evil/g)).toHaveLength(6);
  expect(await docker(["top", lb])).toContain("handle slow");
});

test("it drops a killed container without an `up`, and takes it back when it runs again", async () => {
  await docker(["kill", `serf-${stack}-web-3`]);
  await expectServers(1, 2, 4, 5, 6);
  await docker(["start", `serf-${stack}-web-3`]);
  await expectServers(1, 2, 3, 4, 5, 6);
});

test("no request fails in scaling down to one", async () => {
  expect(await failuresDuring(clients, () => deploy(1, { web: hostile }))).toEqual([]);
  await expectServers(1);
});

test("a changed template replaces no member, and a bad one changes nothing", async () => {
  const good = project.read(template);
  const before = await containersOf(stack);
  const rendered = () => docker(["exec", lb, "cat", renderedConfig]);
  const failures = await failuresDuring(clients, async () => {
    project.write(template, good.replace(".Endpoint", ".Endpiont"));
    const unknownField = `${template}: line 22:24: there is no field .Endpiont`;
    expect(await project.exit(1, "preview", "--stack", stack)).toContain(unknownField);
    expect(await project.exit(1, "start", "--stack", stack)).toContain(unknownField);

    project.write(template, good.replace("maxconn", "maxcon"));
    const ownWords =
      /haproxy.cfg in \S+ is not up to date: its check has failed.*unknown keyword 'maxcon'/;
    expect(await project.exit(1, "start", "--stack", stack)).toMatch(ownWords);
    expect(await project.exit(1, "status", "--stack", stack)).toMatch(ownWords);
    expect(await rendered()).toContain("maxconn 1000");

    project.write(template, good.replace("maxconn 1000", "maxconn 900"));
    expect(await project.succeed("preview", "--summary", "--stack", stack)).toMatch(
      /lb-1 +reloads its configuration .* a changed template/,
    );
    await project.succeed("start", "--stack", stack);
    expect(await rendered()).toContain("maxconn 900");
  });
  expect(failures).toEqual([]);
  expect(await containersOf(stack)).toEqual(before);
});

test("a load balancer is replaced together with a template that the old one refuses, is restarted, and never answers 503", async () => {
  project.write(template, project.read(template).replace(/maxconn \d+/, 'maxconn "$CONNECTIONS"'));
  const environment = { CONNECTIONS: "800" };
  const failures = await failuresDuring(clients, async () => {
    await deploy(1, { web: hostile, balancer: { environment } });
    await docker(["restart", lb], 60_000);
    await expect.poll(() => answersAt(port).catch(String), soon).toEqual(["Hello from web-1"]);
  });
  expect(failures.filter((failure) => / \d{3}$/.test(failure))).toEqual([]);
  expect(await docker(["exec", lb, "cat", renderedConfig])).toContain("$CONNECTIONS");
});

test("a member takes at most 15 MB more than its workload alone, or 22 MB with huge pages", async () => {
  // With this setting of the engine's kernel, the heaps of the agent and the first process grow in steps of 2 MB.
  const readSetting = "cat /sys/kernel/mm/transparent_hugepage/enabled || true";
  const setting = await docker(["exec", `serf-${stack}-seed`, "sh", "-c", readSetting]);
  const limit = setting.includes("[always]") ? 22e6 : 15e6;
  const images = await docker(["image", "ls", `serf-${stack}:web.base-*`, "--quiet"]);
  const alone = `serf-${stack}-alone`;
  await docker(["run", "--detach", "--network=none", "--name", alone, images.trim()]);
  try {
    const format = ["--no-stream", "--format", "{{.MemUsage}}"];
    const stats = await docker(["stats", ...format, `serf-${stack}-web-1`, alone], 60_000);
    const [member, workload] = [...stats.matchAll(/^([\d.]+)([KM])iB/gm)].map(
      ([, size, unit]) => Number(size) * (unit === "K" ? 2 ** 10 : 2 ** 20),
    );
    console.log(`member: ${member!} bytes, workload alone: ${workload!} bytes`);
    expect(member! - workload!).toBeLessThanOrEqual(limit);
  } finally {
    await docker(["rm", "--force", alone]);
  }
});

test("the default policies accept it", async () => {
  expect(await project.succeed("preview", "--summary", "--stack", stack)).toContain(
    "Nothing changes.",
  );
});
