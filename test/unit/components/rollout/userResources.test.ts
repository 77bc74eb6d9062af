import * as pulumi from "@pulumi/pulumi";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import type { Cluster } from "../../../../components/runtime/cluster.ts";
import { interceptRegistrations } from "../../../../components/runtime/pulumiInternals.ts";
import { watchResources, withUserTasks } from "../../../../components/rollout/userResources.ts";
import { patience } from "../../../../lib/cluster/rollout/userTasks.ts";

vi.mock(import("../../../../components/runtime/pulumiInternals.ts"), () => ({
  interceptRegistrations: vi.fn(),
}));
vi.mock(import("../../../../components/runtime/runMode.ts"), () => ({
  isReadOnlyRun: () => false,
}));

beforeEach(async () => {
  await pulumi.runtime.setMocks({
    newResource: ({ name }) => ({ id: name, state: {} }),
    call: () => ({}),
  });
  await pulumi.runtime.runInPulumiStack(() => Promise.resolve());
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "Date"] });
});
afterEach(() => void vi.useRealTimers());

const pass = (seconds: number) => vi.advanceTimersByTimeAsync(seconds * 1000);

/** A cluster of the program, with resources of these names. */
function clusterWith(...names: readonly string[]) {
  const { options, userTasks } = withUserTasks({ options: {} } as Cluster);
  for (const name of names)
    options.transformations![0]!({ type: "test", name } as pulumi.ResourceTransformationArgs);
  return userTasks!;
}

/** A resource whose inputs have resolved. Pulumi works on it until `finish` is called. */
function declare(name: string, hasProvider = true) {
  const [intercept] = vi.mocked(interceptRegistrations).mock.lastCall!;
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const resource = { isSent: false, finish: (takesMore = true) => resolve(takesMore) };
  void intercept({ type: "test", name, hasProvider }, () => {
    resource.isSent = true;
    return promise;
  });
  return resource;
}

test("only a user's resource with a provider waits for the member", async () => {
  const cluster = clusterWith("seed");
  cluster.setBlocked(true);
  const resources = [declare("seed"), declare("component", false), declare("hello")];
  const sent = () => resources.map(({ isSent }) => isSent);
  await pass(60);
  expect([sent(), cluster.holdsMembers]).toEqual([[true, true, false], true]);
  cluster.setBlocked(false);
  await pass(0);
  expect([sent(), cluster.running]).toEqual([[true, true, true], ["hello"]]);
});

test("it does not wait for a member that does not reach Pulumi, since that may depend on it", async () => {
  clusterWith("seed").setBlocked(true);
  const hello = declare("hello");
  await pass(2);
  expect(hello.isSent).toBe(false);
  await pass(1);
  expect(hello.isSent).toBe(true);
});

test("a member that was only slow then waits for that resource", async () => {
  clusterWith("seed").setBlocked(true);
  const hello = declare("hello");
  await pass(3);
  const seed = declare("seed");
  await pass(60);
  expect([hello.isSent, seed.isSent]).toEqual([true, false]);
  hello.finish();
  await vi.waitFor(() => expect(seed.isSent).toBe(true), { timeout: 2000 });
});

test("a resource that has gone to Pulumi before the cluster was declared holds its members back", async () => {
  watchResources();
  declare("hello");
  await pass(1);
  expect(clusterWith("seed").holdsMembers).toBe(true);
});

test("another cluster's resource holds the members back for as long as it takes", async () => {
  const [one, two] = [clusterWith("one-seed"), clusterWith("two-image")];
  const image = declare("two-image");
  await pass(600);
  expect([one.holdsMembers, two.holdsMembers]).toEqual([true, false]);
  image.finish();
  await pass(0);
  expect(one.holdsMembers).toBe(false);
});

test("while one cluster replaces a member, the other's resources and members wait", async () => {
  const [one, two] = [clusterWith("one-seed"), clusterWith("two-image")];
  one.setBlocked(true);
  expect(two.holdsMembers).toBe(true);
  const [seed, image] = [declare("one-seed"), declare("two-image")];
  await pass(60);
  expect([seed.isSent, image.isSent]).toEqual([true, false]);
  seed.finish();
  one.setBlocked(false);
  await pass(0);
  expect([image.isSent, two.holdsMembers]).toEqual([true, false]);
});

// Members that are down do not wait for their turn.
test("if both clusters replace a member, one goes after the other", async () => {
  const [one, two] = [clusterWith("one-seed"), clusterWith("two-seed")];
  for (const cluster of [one, two]) cluster.setBlocked(true);
  const [first, second] = [declare("one-seed"), declare("two-seed")];
  await pass(600);
  expect([first.isSent, second.isSent]).toEqual([true, false]);
  first.finish();
  one.setBlocked(false);
  await pass(0);
  expect(second.isSent).toBe(true);
});

test("once a failure has stopped Pulumi, nothing more goes to it", async () => {
  const cluster = clusterWith("seed");
  const hello = declare("hello");
  await pass(0);
  hello.finish(false);
  await pass(0);
  const seed = declare("seed");
  await pass(60);
  expect([cluster.hasEnded, seed.isSent]).toEqual([true, false]);
});

describe("a network with which Pulumi deletes all members", () => {
  function clusterWithNewNetwork(network = "network") {
    const cluster = clusterWith(network, "seed");
    cluster.replaceAllMembersWith(network);
    return cluster;
  }

  test("waits for a user's resource, and stays away from Pulumi if that fails", async () => {
    clusterWithNewNetwork();
    const [hello, network] = [declare("hello"), declare("network")];
    await pass(60);
    expect([hello.isSent, network.isSent]).toEqual([true, false]);
    hello.finish(false);
    await pass(600);
    expect(network.isSent).toBe(false);
  });

  test("waits no longer than a member does", async () => {
    clusterWithNewNetwork();
    const [, network] = [declare("hello"), declare("network")];
    await pass(patience + 3);
    expect(network.isSent).toBe(true);
  });

  test("holds back a user's resource until all members are back", async () => {
    const cluster = clusterWithNewNetwork();
    const [network, hello] = [declare("network"), declare("hello")];
    await pass(60);
    network.finish();
    // The rollout has handed no member to Pulumi yet.
    cluster.setBlocked(false);
    await pass(2);
    expect([network.isSent, hello.isSent]).toEqual([true, false]);
    cluster.unblock();
    await pass(0);
    expect(hello.isSent).toBe(true);
  });

  test("goes after that of another cluster", async () => {
    const one = clusterWithNewNetwork("one-network");
    clusterWithNewNetwork("two-network");
    const [first, second] = [declare("one-network"), declare("two-network")];
    await pass(600);
    expect([first.isSent, second.isSent]).toEqual([true, false]);
    first.finish();
    one.unblock();
    await pass(0);
    expect(second.isSent).toBe(true);
  });
});
