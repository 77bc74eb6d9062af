import { chmodSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { docker } from "../../support/docker.ts";
import { ask } from "../support/ask.ts";
import { skipFor } from "../support/describeUnless.ts";
import { whyPortsAreUnreachable } from "../support/enginePlace.ts";
import { containersOf, fieldOf, membersIn, remainsOf } from "../support/inspect.ts";
import { projectWith } from "../support/stack.ts";

// A member that runs the user's program; long/workloads has the rest. The tests run in order.

const stack = "e2e-workload";
const port = 18_800;
const web = `serf-${stack}-web-1`;

const config = {
  hostAgent: false,
  groups: {
    web: {
      count: 1,
      workload: {
        build: "./web",
        port: 8000,
        ports: [`${port}:8000`],
        environment: { VERSION: "7" },
      },
      handlers: { publish: "user:publish" },
    },
  },
};

const project = projectWith({ [stack]: config }, { isUp: false });
const withoutPorts = await whyPortsAreUnreachable();

const tagsOfWeb = async () =>
  (await membersIn(`serf-${stack}-seed`)).find(({ name }) => name === web)?.tags;

beforeAll(async () => {
  const start = 'serf tags -set "version=$VERSION" && exec httpd -f -p 8000';
  const steps = [
    "RUN mkdir /www && chown 1000 /www",
    "WORKDIR /www",
    "COPY publish /etc/serf/handlers/",
    "USER 1000",
  ];
  const publish = '#!/bin/sh\necho "$(cat) by $(id -u)" > index.html\n';
  project.writeImage("web", [...steps, `CMD ${JSON.stringify(["sh", "-c", start])}`], { publish });
  chmodSync(project.path("web", "publish"), 0o755);
  await project.succeed("start", "--stack", stack);
});

test("a handler writes the workload's files, as its user", async (context) => {
  skipFor(context, withoutPorts);
  await docker(["exec", web, "serf", "event", "publish", "a page"]);
  await expect.poll(async () => (await ask(port)).text, { timeout: 20_000 }).toBe("a page by 1000");
});

test("a tag that the workload has set is no drift, and survives a reload", async () => {
  expect(await tagsOfWeb()).toEqual({ role: "web", version: "7" });
  await project.succeed("status", "--stack", stack);
  await project.expectNoChange(stack);
  const before = await containersOf(stack);
  project.configure(stack, { ...config, tags: { zone: "a" } });
  await project.succeed("start", "--stack", stack);
  expect(await tagsOfWeb()).toEqual({ role: "web", version: "7", zone: "a" });
  expect(await containersOf(stack)).toEqual(before);
});

test("the member leaves when its workload exits, and Docker restarts both", async (context) => {
  skipFor(context, withoutPorts);
  await docker(["exec", "--detach", web, "killall", "httpd"]);
  const log = () => docker(["logs", `serf-${stack}-seed`]);
  const leftAndJoined = new RegExp(`EventMemberLeave: ${web} [^]*EventMemberJoin: ${web} `);
  await expect.poll(log, { timeout: 30_000 }).toMatch(leftAndJoined);
  expect(await fieldOf(web, "RestartCount")).toBe("1");
  expect((await ask(port)).status).toBe(200);
});

test("a stop leaves nothing", async () => {
  await project.succeed("stop", "--yes", "--stack", stack);
  expect(await remainsOf(stack)).toEqual([]);
});
