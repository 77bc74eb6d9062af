// `npm run stacks` says how to delete the volumes that it lists.
import { expect, test, vi } from "vitest";
import { backendEnv, stackWith } from "../../../../support/invoke.ts";
import { readStack, readState, stacksThatAreUp } from "../../../../../cli/stack/state.ts";
import { type ListedStack, prune, readStacks } from "../../../../../cli/stacks/stacks.ts";
import { backendName } from "../../../../../lib/pulumi/backend.ts";
import { labels } from "../../../support/cluster.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { stateOf, types } from "../../../support/mocks.ts";

vi.mock(import("../../../../../cli/stack/state.ts"), async (original) => ({
  ...(await original()),
  readStack: vi.fn(),
  readState: vi.fn(),
  stacksThatAreUp: vi.fn(),
}));

// Ctrl-C arrives while a `stop` runs, which still succeeds.
vi.mock(import("../../../../../lib/system/foreground.mjs"), async (original) => ({
  ...(await original()),
  foreground: () => {
    process.emit("SIGINT");
    return Promise.resolve(0);
  },
}));

test("the volume of a member whose container is gone is not listed as unused", async () => {
  const engine = new FakeEngine();
  const [declared, surplus] = ["serf-test-db-1-data", "serf-test-db-2-data"];
  engine.addContainer("serf-test-seed", { labels: { ...labels, "serf.role": "seed" } });
  for (const name of [declared, surplus]) engine.addVolume(name, labels);
  const volumes = [{ volumeName: declared, containerPath: "/data" }];
  const ofWorkload = [{ label: "serf.workload", value: "db:1" }];
  const resources = stateOf([[types.container, "db-1", { volumes, labels: ofWorkload }]]);
  vi.mocked(stacksThatAreUp).mockResolvedValue(["test"]);
  vi.mocked(readState).mockResolvedValue({ exists: true, resources });
  expect((await readStacks(engine, {})).kept).toMatchObject([{ name: surplus }]);
});

test("a prune names the data that it deletes, also that of an earlier state or a backup", async () => {
  const engine = new FakeEngine();
  const ofBackend = { ...labels, "serf.backend": backendName(backendEnv) };
  engine.addVolume("serf-test-db-1-data", { ...ofBackend, "serf.state": "own" });
  engine.addVolume("serf-test-db-2-data", { ...ofBackend, "serf.state": "earlier" });
  engine.addVolume("serf-test-db-3-data", ofBackend);
  engine.addVolume("serf-test-db-4-data", { ...labels, "serf.backend": "s3://theirs" });
  const resources = stateOf([[types.provider, "default-engine", {}]]).map((provider) => ({
    ...provider,
    id: "own",
  }));
  vi.mocked(readStack).mockResolvedValue(stackWith({ engines: [engine], resources }));
  const log = vi.spyOn(console, "log").mockReturnValue();
  const expired = { name: "test", age: 90, owner: null, ttl: "1m", hasEnded: true, state: "here" };
  await expect(prune(engine, [expired as ListedStack], backendEnv, false, true)).rejects.toThrow(
    "Nothing was removed",
  );
  expect(log.mock.calls.join().match(/db-\d/g)).toEqual(["db-1", "db-2", "db-3"]);
});

test("a prune fails if an interruption makes it skip a stack", async () => {
  const engine = new FakeEngine();
  vi.mocked(readStack).mockResolvedValue(stackWith({ engines: [engine] }));
  vi.spyOn(console, "log").mockReturnValue();
  const expired = (name: string) =>
    ({ name, age: 90, owner: null, ttl: "1m", hasEnded: true, state: "here" }) as ListedStack;
  expect(await prune(engine, [expired("a")], backendEnv, true, false)).toBe(0);
  expect(await prune(engine, [expired("a"), expired("b")], backendEnv, true, false)).toBe(1);
});
