import { readFileSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { parse } from "yaml";
import { pause } from "../../../../lib/host/run.ts";
import { docker } from "../../../support/docker.ts";
import { ask } from "../../support/ask.ts";
import { containersOf, fieldOf, remainsOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { renderedConfig, useLocalBaseImages, withLocalHaproxy } from "./exampleImages.ts";

// The example of the README: HAProxy's servers follow the membership. The tests run in order.

const stack = "e2e-haproxy";
const port = 18_801;
const example = readFileSync("examples/stacks/Pulumi.haproxy.yaml", "utf8");
const template = "examples/haproxy/haproxy.cfg.tmpl";
const lb = `serf-${stack}-lb-1`;

const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });

beforeAll(() => useLocalBaseImages(project));

async function deploy(
  count: number,
  more: object = {},
  web: object = {},
  balancer: object = {},
): Promise<string> {
  const { config } = parse(await withLocalHaproxy(example.replace("8080:", `${port}:`))) as {
    config: { "serf:groups": Record<"web" | "lb", { workload: object }> };
  };
  const groups = config["serf:groups"];
  const workload = { ...groups.web.workload, ...web };
  const changed = { ...groups.lb, workload: { ...groups.lb.workload, ...balancer } };
  project.configure(stack, { groups: { lb: changed, web: { count, workload } }, ...more });
  return await project.succeed("start", "--stack", stack);
}

/** Expects HAProxy to have exactly these servers, and to send requests to each. */
async function expectServers(...indices: number[]): Promise<void> {
  const observe = async () => {
    const config = await docker(["exec", lb, "cat", renderedConfig]);
    const answers = new Set<string>();
    for (let request = 0; request < 12; request++) answers.add((await ask(port)).text);
    return { configured: config.match(/web-\d+/g), answers: [...answers].sort() };
  };
  const names = indices.map((index) => `web-${index}`);
  await expect
    .poll(observe, { timeout: 40_000, interval: 500 })
    .toEqual({ configured: names, answers: names.map((name) => `Hello from ${name}`) });
}

/** Runs a change under clients that never retry. HAProxy does not either, so a request to a stopped server fails. */
async function failuresDuring(change: () => Promise<unknown>): Promise<string[]> {
  const failures: string[] = [];
  const state = { isOver: false, requests: 0 };
  const client = async () => {
    while (!state.isOver) {
      const answer = await ask(port).then(({ status }) => String(status), String);
      state.requests++;
      if (answer !== "200") failures.push(answer);
      await pause(20);
    }
  };
  const clients = [client(), client()];
  await change().finally(() => (state.isOver = true));
  await Promise.all(clients);
  expect(state.requests).toBeGreaterThan(100);
  return failures;
}

test("the stack file has at most 25 lines, and is the one in the documents", () => {
  expect(example.split("\n").length).toBeLessThanOrEqual(25);
  for (const document of ["docs/workloads.md", "docs/templates.md"]) {
    expect(readFileSync(document, "utf8")).toContain(example.replace(/^#.*\n/, ""));
  }
  const [, excerpt] = /```yaml\n(lb:[^`]*)```/.exec(readFileSync("README.md", "utf8"))!;
  expect(parse(example)).toMatchObject({ config: { "serf:groups": parse(excerpt!) as object } });
});

test("HAProxy gets two servers, and then four, and is not replaced for that", async () => {
  project.write(template, project.read(template).replace("retries 2", "retries 0"));
  await deploy(2);
  await expectServers(1, 2);
  await project.expectNoChange(stack);
  const before = await containersOf(stack);
  expect(await failuresDuring(() => deploy(4))).toEqual([]);
  await expectServers(1, 2, 3, 4);
  expect(await containersOf(stack)).toMatchObject(before);
});

test("it drops a killed container without an `up`, and takes it back when it runs again", async () => {
  await docker(["kill", `serf-${stack}-web-3`]);
  await expectServers(1, 2, 4);
  await docker(["start", `serf-${stack}-web-3`]);
  await expectServers(1, 2, 3, 4);
});

test("a member whose workload is killed leaves, and returns by itself", async () => {
  const web = `serf-${stack}-web-2`;
  const since = new Date().toISOString();
  await docker(["exec", "--detach", web, "pkill", "-KILL", "nginx"]);
  const seen = () => docker(["logs", "--since", since, lb]);
  const leftAndJoined = new RegExp(`EventMemberLeave: ${web} [^]*EventMemberJoin: ${web} `);
  await expect.poll(seen, { timeout: 40_000 }).toMatch(leftAndJoined);
  expect(await fieldOf(web, "RestartCount")).toBe("1");
  await expectServers(1, 2, 3, 4);
});

test("no request fails in scaling down to one", async () => {
  expect(await failuresDuring(() => deploy(1))).toEqual([]);
  await expectServers(1);
});

test("no request fails in a rolling change", async () => {
  await deploy(2, { maxUnavailable: 1 });
  await expectServers(1, 2);
  const before = await containersOf(stack);
  const change = () => deploy(2, { maxUnavailable: 1 }, { environment: { VERSION: "2" } });
  expect(await failuresDuring(change)).toEqual([]);
  const after = await containersOf(stack);
  const replaced = Object.keys(after).filter((name) => after[name] !== before[name]);
  expect(replaced.sort()).toEqual([1, 2].map((index) => `serf-${stack}-web-${index}`));
  await expectServers(1, 2);
});

test("a changed template replaces no member, and a bad one changes nothing", async () => {
  const good = project.read(template);
  const before = await containersOf(stack);
  const rendered = () => docker(["exec", lb, "cat", renderedConfig]);
  const failures = await failuresDuring(async () => {
    project.write(template, good.replace(".Endpoint", ".Endpiont"));
    const unknownField = `${template}: line 21:24: there is no field .Endpiont`;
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

test("a load balancer is replaced together with a template that the old one refuses, and never answers 503", async () => {
  project.write(template, project.read(template).replace(/maxconn \d+/, 'maxconn "$CONNECTIONS"'));
  const environment = { CONNECTIONS: "800" };
  const change = () =>
    deploy(2, { maxUnavailable: 1 }, { environment: { VERSION: "2" } }, { environment });
  expect(await failuresDuring(change)).not.toContain("503");
  expect(await docker(["exec", lb, "cat", renderedConfig])).toContain("$CONNECTIONS");
  await expectServers(1, 2);
});

test("a member takes at most 15 MB more than its workload alone", async () => {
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
    expect(member! - workload!).toBeLessThanOrEqual(15e6);
  } finally {
    await docker(["rm", "--force", alone]);
  }
});

test("the default policies accept it, and a stop leaves nothing", async () => {
  expect(await project.succeed("preview", "--summary", "--stack", stack)).toContain(
    "No member is touched.",
  );
  await project.succeed("stop", "--yes", "--stack", stack);
  expect(await remainsOf(stack)).toEqual([]);
});
