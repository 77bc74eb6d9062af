// Version 0.6.0 had the balancer's files in the volume that all members mount. The tests run in order.
import { beforeAll, expect, test } from "vitest";
import { pause } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { askSecurely } from "../../support/ask.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { containersWith, remainsOf } from "../../support/inspect.ts";
import { groupsWith, setNewCertificate, siteName } from "../../support/ownCertificate.ts";
import {
  checkOutReleased,
  installReleasedTools,
  installTimeout,
  releasedWithResults,
  updateWithImage,
} from "../../support/released.ts";
import { projectWith } from "../../support/stack.ts";

const [stack, port, tlsPort] = ["e2e-released-certificate", 18_963, 18_964];
const password = "Zq7horse";
const haproxy = `http-request set-header X-Token ${password}`;
const balancer = { port, count: 2, haproxy, tls: { port: tlsPort, certificate: "site" } };
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 850_000 });

const command = (name: string, ...args: string[]) =>
  project.succeed(name, ...args, "--stack", stack);
const askSite = () => askSecurely(siteName, { host: "127.0.0.1", port: tlsPort }, own.certificate);

let own: Awaited<ReturnType<typeof setNewCertificate>>;

async function deployReleased(): Promise<void> {
  await checkOutReleased(project, releasedWithResults);
  const web = { count: 1, app: { build: "examples/web", port: 8000, stopTimeout: 1 } };
  const workload = { image: await busyboxImage(), command: "sleep 100000", stopTimeout: 1 };
  const groups = { web, root: { count: 1, workload } };
  project.configure(stack, { joiners: 0, hostAgent: false, maxUnavailable: 1, groups, balancer });
  own = await setNewCertificate(project, stack);
  await command("start");
  for (const secret of [own.keyLine, password])
    expect(await groupsWith(secret, stack)).toContain("root");
  updateWithImage(project);
}

beforeAll(() => installReleasedTools(releasedWithResults), installTimeout);

test("the upgrade leaves the key and the custom lines to the balancers, and no request fails", async () => {
  await deployReleased();
  const apps = await containersWith(stack, { role: "app" });
  const outcomes = new Set<string>();
  const upgrade = new AbortController();
  const client = async () => {
    while (!upgrade.signal.aborted) {
      outcomes.add(await askSite().then(() => "served", String));
      await pause(100);
    }
  };
  const requests = client();
  try {
    await command("start");
  } finally {
    upgrade.abort();
  }
  await requests;
  expect([...outcomes]).toEqual(["served"]);
  for (const secret of [own.keyLine, password])
    expect(await groupsWith(secret, stack)).toEqual(["balancer"]);
  expect(await containersWith(stack, { role: "app" })).toEqual(apps);
  await project.expectNoChange(stack);
  await command("drift");
}, 900_000);

test("another certificate is served without a new container, and after a restart", async () => {
  const [previous, members] = [own, await containersWith(stack, { role: "joiner" })];
  own = await setNewCertificate(project, stack);
  await command("start");
  await askSite();
  expect(await containersWith(stack, { role: "joiner" })).toEqual(members);
  expect(await groupsWith(previous.keyLine, stack)).toEqual([]);
  await docker(
    ["restart", ...(await containersWith(stack, { group: "balancer", role: "joiner" }))],
    60_000,
  );
  await expect.poll(() => askSite().then(Boolean, String), { timeout: 30_000 }).toBe(true);
});

test("an `up` repairs the balancers' volume", async () => {
  await docker([
    "rm",
    "--force",
    ...(await containersWith(stack, { group: "balancer", role: "joiner" })),
  ]);
  await docker(["volume", "rm", `serf-${stack}-config.private`]);
  await command("start");
  await expect.poll(() => askSite().then(Boolean, String), { timeout: 30_000 }).toBe(true);
  await project.expectNoChange(stack);
});

test("the volume goes with the balancers, and with the stack", async () => {
  const withBalancer = project.read(`Pulumi.${stack}.yaml`);
  await command("pulumi", "config", "rm", "balancer");
  await command("start");
  expect(await remainsOf(stack)).not.toContain(`volume serf-${stack}-config.private`);
  project.write(`Pulumi.${stack}.yaml`, withBalancer);
  await command("start");
  expect(await remainsOf(stack)).toContain(`volume serf-${stack}-config.private`);
  await command("pulumi", "destroy", "--yes", "--skip-preview");
  expect(await remainsOf(stack)).toEqual([]);
  await command("stop", "--yes");
});

test("an upgrade that removes the balancer erases its files too", async () => {
  await deployReleased();
  await command("pulumi", "config", "rm", "balancer");
  await command("start");
  for (const secret of [own.keyLine, password]) expect(await groupsWith(secret, stack)).toEqual([]);
}, 900_000);
