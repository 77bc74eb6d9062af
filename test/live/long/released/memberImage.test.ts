import { readFileSync } from "node:fs";
import { beforeAll, describe, expect, test } from "vitest";
import { queryBalancer } from "../../../../lib/apps/balancer/control.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { pause } from "../../../../lib/host/run.ts";
import { docker } from "../../../support/docker.ts";
import { ask } from "../../support/ask.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import {
  containersOf,
  containersWith,
  fieldOf,
  membersIn,
  remainsOf,
} from "../../support/inspect.ts";
import {
  checkOutReleased,
  installReleasedTools,
  installTimeout,
  releasedWithBackups,
  releasedWithTemplates,
  releasedWithWorkloads,
  updateWithImage,
} from "../../support/released.ts";
import { projectWith } from "../../support/stack.ts";

// The upgrades that replace every member once; that from 0.2.0 also replaces the group proxies. The tests run in order.

const [stack, port] = ["e2e-new-image", 18_808];
const seed = `serf-${stack}-seed`;

const web = {
  count: 1,
  app: {
    build: "examples/web",
    port: 8000,
    check: "/",
    aliases: ["my_web"],
    volumes: { data: "/data" },
  },
};
const config = { joiners: 1, maxUnavailable: 1, groups: { web }, balancer: { port, count: 2 } };

const portProxy = `serf-${stack}-balancer-port-${port}`;
const portProxyConfig = "components/apps/images/balancer/port.cfg";

interface Failure {
  readonly time: number;
  readonly status: string;
}

/** Runs the work under clients that open a connection for each request and never retry, and returns their failures. */
async function failuresDuring(work: () => Promise<unknown>): Promise<Failure[]> {
  const failures: Failure[] = [];
  let [requests, isOver] = [0, false];
  const client = async () => {
    for (; !isOver; requests++) {
      const status = await ask(port).then(({ status }) => String(status), String);
      if (status !== "200") failures.push({ time: Date.now(), status });
      await pause(50);
    }
  };
  const clients = [client(), client()];
  await work().finally(() => (isOver = true));
  await Promise.all(clients);
  expect(requests).toBeGreaterThan(100);
  return failures;
}

async function inApp(stack: string, script: string): Promise<string> {
  const [app = ""] = await containersWith(stack, { role: "app" });
  return await docker(["exec", "--user", "0", app, "sh", "-c", script]);
}

/** What no upgrade may change. */
async function keptOf(stack: string) {
  const seed = `serf-${stack}-seed`;
  return {
    app: await containersWith(stack, { role: "app" }),
    rows: await inApp(stack, "cat /data/table"),
    keys: await docker(["exec", seed, "cat", "/etc/serf/config/keyring"]),
    members: (await membersIn(seed)).toSorted((a, b) => a.name.localeCompare(b.name)),
  };
}

/** Checks the output of an `up` that has announced the upgrade, and has replaced the members one at a time. */
function expectRollingUpgrade(output: string, members: number): void {
  expect(output).toContain("replaces every member once");
  for (let count = 1; count <= members; count++)
    expect(output).toContain(`${count} of ${members} members have been replaced`);
}

describe("a site of 0.2.0", () => {
  beforeAll(() => installReleasedTools(releasedWithBackups), installTimeout);

  const project = projectWith({ [stack]: config }, { isUp: false, timeout: 850_000 });
  const command = (name: string, ...args: string[]) =>
    project.succeed(name, "--stack", stack, ...args);

  beforeAll(async () => {
    await checkOutReleased(project, releasedWithBackups);
    // With HAProxy 3.2, the released port proxy fails requests itself, which would hide a moment without a balancer.
    const released = readFileSync(project.path(portProxyConfig), "utf8");
    project.write(portProxyConfig, released.replace("leastconn", "roundrobin"));
    await command("start");
    await inApp(stack, "echo rows > /data/table");
    updateWithImage(project);
  }, 900_000);

  test("can be inspected before the upgrade, which its review announces", async () => {
    expect(await command("status")).toContain("is healthy");
    await command("query", "load", "--expect", "all");
    const review = await command("preview", "--summary");
    expect(review).toContain("6 members are replaced; at most 1 of 6 is down at a time");
    expect(review).toContain("replaces every member once");
    expect(review).toContain("The proxy of web is replaced");
    expect(review).toContain("The ports of the balancers are reopened");
  });

  test("gets new members one at a time, and keeps its app, data, key and addresses", async () => {
    const [before, containers] = [await keptOf(stack), await containersOf(stack)];
    let output = "";
    const failures = await failuresDuring(async () => (output = await command("start")));
    // Only the replacement of the port proxy, which follows that of the balancers, may fail requests.
    const startOf = async (name: string) => Date.parse(await fieldOf(name, "State.StartedAt"));
    const [lastBalancer, reopened] = [
      await startOf(`serf-${stack}-balancer-2`),
      await startOf(portProxy),
    ];
    const isAllowed = ({ time }: Failure) =>
      time > lastBalancer && Math.abs(time - reopened) < 10_000;
    expect(failures.filter((failure) => !isAllowed(failure))).toEqual([]);
    expectRollingUpgrade(output, 6);
    expect(await keptOf(stack)).toEqual(before);
    const after = await containersOf(stack);
    for (const name of [seed, `serf-${stack}-web-proxy`, portProxy])
      expect(after[name]).not.toBe(containers[name]);
    for (const name of ["web", "my_web"]) {
      expect(await docker(["exec", seed, "wget", "-qO-", `http://${name}:8000`])).toContain(
        "web-1",
      );
    }
    expect(await command("preview", "--summary")).not.toContain("once");
    await project.expectNoChange(stack);
  });

  test("then has balancers with this version's program and configuration", async () => {
    for (const index of [1, 2]) {
      const balancer = `serf-${stack}-balancer-${index}`;
      const { servers } = await queryBalancer(clientEngine(), balancer, { command: "status" });
      expect(servers).toMatchObject([{ member: "web-1", status: "up" }]);
      expect(await docker(["exec", balancer, "cat", "/run/serf/haproxy.cfg"])).not.toContain(
        "resolvers",
      );
    }
  });

  test("gets a port proxy of a later version too, as the review says", async () => {
    project.write(
      portProxyConfig,
      readFileSync(portProxyConfig, "utf8").replace("retries 3", "retries 4"),
    );
    expect(await command("preview", "--summary")).toContain(
      "The ports of the balancers are reopened",
    );
    await command("start");
    expect(await docker(["exec", portProxy, "cat", "/etc/port.cfg"])).toContain("retries 4");
    expect((await ask(port)).status).toBe(200);
  });

  test("can then run a workload of any user, which reads the files that 0.2.0 wrote", async () => {
    const workload = { image: await busyboxImage(), command: "sleep 100000", user: "1234" };
    project.configure(stack, { ...config, groups: { web, own: { count: 1, workload } } });
    await command("start");
    expect(await membersIn(`serf-${stack}-own-1`)).toHaveLength(7);
    expect((await ask(port)).status).toBe(200);
    await command("stop", "--yes", "--volumes");
    expect(await remainsOf(stack)).toEqual([]);
  });
});

describe("a cluster of 0.3.0 with a workload and an app", () => {
  beforeAll(() => installReleasedTools(releasedWithWorkloads), installTimeout);

  const stack = "e2e-released-workload";
  const workload = { build: "./examples/web", port: 8000 };
  const groups = { web, own: { count: 2, workload } };
  const project = projectWith(
    { [stack]: { maxUnavailable: 1, groups } },
    { isUp: false, timeout: 850_000 },
  );
  const command = (name: string, ...args: string[]) =>
    project.succeed(name, "--stack", stack, ...args);

  beforeAll(async () => {
    await checkOutReleased(project, releasedWithWorkloads);
    await command("start");
    await inApp(stack, "echo rows > /data/table");
    updateWithImage(project);
    // The first new member needs the endpoint of one of 0.3.0.
    project.write("own.tmpl", '{{ (members "own" | atLeast 1).Endpoints | join " " }}');
    const templates = { "/var/lib/serf/own": { source: "./own.tmpl" } };
    const own = { count: 2, workload: { ...workload, joinFirst: true, templates } };
    project.configure(stack, { maxUnavailable: 1, groups: { web, own } });
  }, 900_000);

  test("gets a template and new members one at a time, and keeps every other container, its data, key and addresses", async () => {
    const [kept, before] = [await keptOf(stack), await containersOf(stack)];
    expectRollingUpgrade(await command("start"), 5);
    const isOwn = ({ name }: { name: string }) => name.includes("-own-");
    const members = kept.members.map((member) => {
      const added = { endpoint: `${member.address}:8000`, ready: "true" };
      return { ...member, tags: { ...member.tags, ...(isOwn(member) && added) } };
    });
    expect(await keptOf(stack)).toEqual({ ...kept, members });
    const endpoints = members.filter(isOwn).map(({ tags }) => tags.endpoint);
    await expect
      .poll(() => docker(["exec", `serf-${stack}-own-1`, "cat", "/var/lib/serf/own"]), {
        timeout: 10_000,
      })
      .toBe(endpoints.join(" "));
    const after = await containersOf(stack);
    const changed = Object.keys({ ...before, ...after }).filter(
      (name) => after[name] !== before[name],
    );
    expect(changed.toSorted()).toEqual(
      ["own-1", "own-2", "seed", "web-1"].map((name) => `serf-${stack}-${name}`),
    );
    await project.expectNoChange(stack);
  });

  test("then rotates its key, and leaves nothing when it is stopped", async () => {
    expect(await command("rotateKey")).toContain("every member uses the new one");
    await command("stop", "--yes", "--volumes");
    expect(await remainsOf(stack)).toEqual([]);
  });
});

describe("a cluster of 0.4.0 with an app, and a workload with data and a template", () => {
  beforeAll(() => installReleasedTools(releasedWithTemplates), installTimeout);

  const stack = "e2e-released-template";
  const workload = {
    build: "./examples/web",
    port: 8000,
    joinFirst: true,
    volumes: { data: "/data" },
    templates: { "/var/lib/serf/own": { source: "./own.tmpl" } },
  };
  const project = projectWith(
    { [stack]: { maxUnavailable: 1, groups: { web, own: { count: 2, workload } } } },
    { isUp: false, timeout: 850_000 },
  );
  const command = (name: string, ...args: string[]) =>
    project.succeed(name, "--stack", stack, ...args);
  const inWorkload = (script: string) =>
    docker(["exec", "--user", "0", `serf-${stack}-own-1`, "sh", "-c", script]);

  beforeAll(async () => {
    const template = '{{ (members "own").Endpoints | join " " }}';
    await checkOutReleased(project, releasedWithTemplates);
    project.write("own.tmpl", template);
    await command("start");
    await inApp(stack, "echo rows > /data/table");
    await inWorkload("echo entries > /data/log");
    updateWithImage(project);
    project.write("own.tmpl", template);
  }, 900_000);

  test("can be inspected before the upgrade", async () => {
    expect(await command("status")).toContain("is healthy");
    await command("query", "load", "--expect", "all");
  });

  test("gets new members one at a time, and keeps its app, data, rendered file, key and addresses", async () => {
    const kept = await keptOf(stack);
    expectRollingUpgrade(await command("start"), 5);
    expect(await keptOf(stack)).toEqual(kept);
    expect(await inWorkload("cat /data/log")).toBe("entries\n");
    const own = kept.members.filter(({ name }) => name.includes("-own-"));
    await expect
      .poll(() => inWorkload("cat /var/lib/serf/own"), { timeout: 10_000 })
      .toBe(own.map(({ address }) => `${address}:8000`).join(" "));
    await project.expectNoChange(stack);
  });

  test("then rotates its key, and leaves nothing when it is stopped", async () => {
    expect(await command("rotateKey")).toContain("every member uses the new one");
    await command("stop", "--yes", "--volumes");
    expect(await remainsOf(stack)).toEqual([]);
  });
});
