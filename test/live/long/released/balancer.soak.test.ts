import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { Load } from "../../support/load.ts";
import { containersOf, fieldOf } from "../../support/inspect.ts";
import {
  checkOutReleased,
  installReleasedTools,
  installTimeout,
  releasedWithApps,
  updateWithImage,
} from "../../support/released.ts";
import { projectWith } from "../../support/stack.ts";

// The upgrade of a balancer that discovers containers from what members report, and uses HTTPS.

const stack = "e2e-released-balancer";
const [port, tlsPort] = [18_141, 18_142];
const url = `http://127.0.0.1:${port}/`;
const own = `${stack}-own`;
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });

const start = () => project.succeed("start", "--stack", stack);
const inMember = (command: string) =>
  docker(["exec", `serf-${stack}-own-1`, "sh", "-c", command]).catch(() => "");

beforeAll(() => installReleasedTools(releasedWithApps), installTimeout);

beforeAll(async () => {
  await checkOutReleased(project, releasedWithApps);
  project.configure(stack, {
    hostAgent: false,
    joiners: 0,
    groups: { own: { count: 1, app: { container: "own", port: 8080, check: "/" } } },
    balancer: { port, tls: { port: tlsPort, certificate: "site", redirect: false } },
  });
  const pem = readFileSync(resolve("test/unit/lib/apps/balancer/site.pem"), "utf8");
  const set = ["config", "set", "--stack", stack, "--secret", "--path", "secrets.site"];
  await project.succeed("pulumi", ...set, "--", pem);
  await start();
  const site = "mkdir /tmp/www && cd /tmp/www && echo own > index.html && exec httpd -f -p 8080";
  const image = await fieldOf(`serf-${stack}-seed`, "Image");
  await docker([
    ...["run", "--detach", "--name", own, "--network", `serf-${stack}`, "--network-alias", "own"],
    ...["--entrypoint", "sh", image, "-c", site],
  ]);
});

afterAll(() => docker(["rm", "--force", own]));

test("an `up` replaces it, and the site is back within seconds", async () => {
  await expect.poll(async () => (await fetch(url)).status, { timeout: 20_000 }).toBe(200);
  updateWithImage(project);
  expect(await inMember("cat /etc/serf/config/balancer.pem")).toContain("PRIVATE KEY");
  const before = await containersOf(stack);
  const load = new Load(url);
  await load.reach(200);
  await start();
  await expect.poll(async () => (await fetch(url)).status, { timeout: 5000 }).toBe(200);
  expect((await load.end()).longestGap).toBeLessThan(5000);
  const balancer = `serf-${stack}-balancer-1`;
  expect((await containersOf(stack))[balancer]).not.toBe(before[balancer]);
  expect(await inMember("cat /etc/serf/config/balancer.pem")).toBe("");
  expect(await start()).toContain("unchanged");
});
