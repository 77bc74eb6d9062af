import { readFileSync } from "node:fs";
import { beforeAll, describe, expect, test } from "vitest";
import { queryBalancer } from "../../../../lib/apps/balancer/control.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { pause } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { ask } from "../../support/ask.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { askEveryMember } from "../../support/gossip.ts";
import { containersOf, membersIn, remainsOf } from "../../support/inspect.ts";
import type { Project } from "../../support/project.ts";
import {
  checkOutReleased,
  installReleasedTools,
  installTimeout,
  releasedWithEventRollouts,
  releasedWithTemplates,
  updateWithImage,
} from "../../support/released.ts";
import { projectWith } from "../../support/stack.ts";
import { expectRollingUpgrade, inApp, keptOf, web } from "./upgrade.ts";

const [stack, port] = ["e2e-new-image", 18_808];
const seed = `serf-${stack}-seed`;

const config = { joiners: 1, maxUnavailable: 1, groups: { web }, balancer: { port, count: 2 } };

const groupProxy = `serf-${stack}-web-proxy`;
const portProxy = `serf-${stack}-balancer-port-${port}`;
const portProxyConfig = "docker/balancer/port.cfg";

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

/** The tests run in order. */
function testSiteUpgrade(commit: string, { keepsProxy }: { keepsProxy: boolean }): Project {
  beforeAll(() => installReleasedTools(commit), installTimeout);

  const project = projectWith({ [stack]: config }, { isUp: false, timeout: 850_000 });
  const command = (name: string, ...args: string[]) =>
    project.succeed(name, "--stack", stack, ...args);

  beforeAll(async () => {
    await checkOutReleased(project, commit);
    await command("start");
    await inApp(stack, "echo rows > /data/table");
    updateWithImage(project);
  }, 900_000);

  test("can be inspected before the upgrade, which its review announces", async () => {
    expect(await command("status")).toContain("is healthy");
    await askEveryMember(() => command("query", "load", "--expect", "all"));
    const review = await command("preview", "--summary");
    expect(review).toContain("6 members are replaced; at most 1 of 6 is down at a time");
    expect(review).toContain("replaces every member once");
    expect(review.includes("The proxy of web is replaced"), review).toBe(!keepsProxy);
    expect(review).not.toContain("The ports of the balancers are reopened");
  });

  test("gets new members one at a time, and keeps its app, data, key and addresses", async () => {
    const [before, containers] = [await keptOf(stack), await containersOf(stack)];
    let output = "";
    const failures = await failuresDuring(async () => (output = await command("start")));
    expect(failures).toEqual([]);
    expectRollingUpgrade(output, 6);
    expect(await keptOf(stack)).toEqual(before);
    const after = await containersOf(stack);
    expect(after[seed]).not.toBe(containers[seed]);
    expect(after[groupProxy] === containers[groupProxy]).toBe(keepsProxy);
    expect(after[portProxy]).toBe(containers[portProxy]);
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

  return project;
}

describe("a site of 0.8.0", () => {
  testSiteUpgrade(releasedWithEventRollouts, { keepsProxy: true });
});

// handlers.test.ts has the apps and the data of 0.5.0 and 0.6.0, and certificate.test.ts the balancers of 0.6.0.
describe("a site of 0.4.0", () => {
  const project = testSiteUpgrade(releasedWithTemplates, { keepsProxy: false });
  const command = (name: string, ...args: string[]) =>
    project.succeed(name, "--stack", stack, ...args);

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

  test("can then run a workload of any user, which reads the files that the released version wrote", async () => {
    const workload = { image: await busyboxImage(), command: "sleep 100000", user: "1234" };
    project.configure(stack, { ...config, groups: { web, own: { count: 1, workload } } });
    await command("start");
    expect(await membersIn(`serf-${stack}-own-1`)).toHaveLength(7);
    expect((await ask(port)).status).toBe(200);
    await command("stop", "--yes", "--volumes");
    expect(await remainsOf(stack)).toEqual([]);
  });
});
