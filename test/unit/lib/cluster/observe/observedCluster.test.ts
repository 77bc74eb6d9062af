import { onlyEngine } from "../../../support/engines.ts";
import { emptyInventory } from "../../../support/inventory.ts";
import { describe, expect, test } from "vitest";
import { sealedGeneration, sealFile, createSeal } from "../../../../../lib/serf/keyring.ts";
import type { Member } from "../../../../../lib/serf/members.ts";
import {
  findUnexpectedMembers,
  withLeavesSeenBy,
} from "../../../../../lib/cluster/membership/compare.ts";
import { Generations } from "../../../../../lib/cluster/observe/generations.ts";
import {
  describeEdits,
  hasSecrets,
  type ObservedCluster,
} from "../../../../../lib/cluster/observe/observedCluster.ts";
import type { DeclaredState } from "../../../../../lib/cluster/state/declared.ts";
import {
  readRecordedState,
  type RecordedState,
} from "../../../../../lib/cluster/state/recorded.ts";

const member = (name: string, changes: Partial<Member> = {}): Member => ({
  name,
  address: "10.9.0.2",
  status: "alive",
  tags: { role: "joiner" },
  ...changes,
});

const own = { members: ["seed.json", "keyring", "rpc-token"], joiners: ["web.json"] } as const;
const written = new Map([
  ["seed.json", "{}"],
  ["keyring", '["key"]\n'],
  ["rpc-token", "token"],
  ["web.json", "{}"],
]);
/** The files with the seals of both parts, each with a generation. */
const sealed = (members: string, joiners: string) =>
  new Map([
    ...written,
    [sealFile("members"), createSeal(written, own.members, members)],
    [sealFile("joiners"), createSeal(written, own.joiners, joiners)],
  ]);
const files = sealed("1", "1");

describe("the seals of both parts", () => {
  test("give the generation of unchanged files, whatever a removed group has left", () => {
    expect(sealedGeneration(files)).toBe("1");
    expect(sealedGeneration(new Map([...files, ["former.json", "{}"]]))).toBe("1");
  });

  const without = (name: string) => new Map([...files].filter(([other]) => other !== name));
  test.each<[string, Map<string, string>]>([
    ["a file of the seed's was changed", new Map([...files, ["seed.json", "{ }"]])],
    ["a file of the joiners' was changed", new Map([...files, ["web.json", "{ }"]])],
    ["one was removed", without("keyring")],
    ["one is drifted", new Map([...files, [sealFile("members"), "x"]])],
    ["one is no seal", new Map([...files, [sealFile("joiners"), "null"]])],
    ["the seed's is missing", without(sealFile("members"))],
    ["the joiners' is missing", without(sealFile("joiners"))],
    ["one part was written later than the other", sealed("2", "1")],
    ["they are missing", written],
  ])("give none when %s", (_, changed) => {
    expect(sealedGeneration(changed)).toBeUndefined();
  });
});

test("unexpected members are alive or failed; members that leave or have left do not count", () => {
  const members = [
    member("seed"),
    member("a"),
    member("b", { status: "failed" }),
    member("c", { status: "left" }),
    member("d", { status: "leaving" }),
  ];
  expect(findUnexpectedMembers(members, [member("seed")]).map(({ name }) => name)).toEqual([
    "a",
    "b",
  ]);
});

test("a member that another agent has seen leave has not failed", () => {
  const seen = ["a", "b", "c"].map((name) => member(name, { status: "failed" }));
  const others = [member("a", { status: "left" }), member("b", { status: "failed" })];
  const all = withLeavesSeenBy(
    [member("seed"), ...seen],
    [member("seed", { status: "left" }), ...others],
  );
  expect(all.map(({ status }) => status)).toEqual(["alive", "left", "failed", "failed"]);
});

test.each<[boolean, readonly string[], Map<string, string> | undefined]>([
  [true, ["key"], files],
  [true, [], files],
  [false, [], undefined],
  [false, ["other"], files],
  [false, ["key", "other"], files],
  [false, ["key"], new Map([...files, ["keyring", '["other"]\n']])],
  [false, ["key"], new Map([...files, ["rpc-token", "other"]])],
])("hasSecrets is %s for keys %j", (expected, keys, found) => {
  expect(hasSecrets({ keys, files: found }, { gossipKey: "key", rpcToken: "token" })).toBe(
    expected,
  );
});

test("edits are formatted as a readable clause", () => {
  const edits = [
    { what: "memory", expected: "128 MiB", found: "64 MiB" },
    { what: "restart policy", expected: "always", found: "no" },
  ];
  expect(describeEdits(edits)).toBe(
    "memory is 64 MiB instead of 128 MiB; restart policy is no instead of always",
  );
});

describe("what members share", () => {
  const labels = { "serf.generation": "3" };
  const containers = ["seed", "joiner"].map((name) => ({
    id: name,
    name,
    isRunning: true,
    labels,
    published: [],
    engine: onlyEngine,
  }));
  const inventory = { ...emptyInventory, containers };
  const recorded: RecordedState = {
    ...readRecordedState([]),
    containers: new Map(["seed", "joiner"].map((name) => [name, "3"])),
    hostProcess: "2",
    cluster: "1",
  };
  const seen = (joiner: Partial<Member> = {}, ...others: readonly Member[]) => ({
    members: [member("seed"), member("joiner", joiner), member("host"), ...others],
  });
  const whole: Partial<ObservedCluster> = {
    ...seen(),
    files,
    host: { name: "host", generation: "2", drift: [] },
  };
  const generations = (changes: Partial<ObservedCluster>, stopped: string[] = []) =>
    new Generations(recorded, {
      inventory: {
        ...inventory,
        containers: containers.map((container) => ({
          ...container,
          isRunning: !stopped.includes(container.name),
        })),
      },
      ...whole,
      ...changes,
    });
  const expected = [member("seed"), member("joiner"), member("host"), member("to be made")];
  const edit = { what: "memory", expected: "1", found: "2" };
  const secrets = { gossipKey: "key", rpcToken: "token" };
  const hotfix = { member: "joiner", group: "joiner", key: "events", reason: "" } as const;

  test("is incremented for sealed files that the state's commands have not written", () => {
    const groupConfigs = [{ group: "web", tags: {}, join: [] }];
    const storage = { ...secrets, groupConfigs } as Partial<DeclaredState["storage"]>;
    const storages = new Map([[undefined, storage]]);
    const declared = { ...recorded.declared, storages } as DeclaredState;
    const found = { inventory, ...whole };
    expect(new Generations({ ...recorded, declared }, found).ofCluster(expected, secrets)).toBe(
      "2",
    );
  });

  test("a missing process limit is set again without a new container", () => {
    const limit = { what: "processes", expected: "128", found: "any number" };
    const limited = (...edits: (typeof edit)[]) =>
      generations({ drifted: new Map([["seed", edits]]) });
    expect(limited(limit).ofContainer("seed")).toBe("3");
    expect(limited(limit).lacksProcessLimit("seed")).toBe(true);
    expect(limited(limit).lacksProcessLimit("joiner")).toBe(false);
    // So that a preview has a change.
    expect(limited(limit).ofCluster(expected, secrets)).toBe("2");
    expect(limited(limit, edit).ofContainer("seed")).toBe("4");
    expect(limited(edit).lacksProcessLimit("seed")).toBe(false);
  });

  test("keeps its generation while nothing has drifted, but not for other secrets", () => {
    expect(generations({}).ofCluster(expected, secrets)).toBe("1");
    for (const other of [{ gossipKey: "other" }, { rpcToken: "other" }]) {
      expect(generations({}).ofCluster(expected, { ...secrets, ...other })).toBe("2");
    }
  });

  test.each<[string, Partial<ObservedCluster>]>([
    ["there is an unexpected member", seen({}, member("x"))],
    ["there is an unexpected failed member", seen({}, member("x", { status: "failed" }))],
    ["a running member is seen as failed", seen({ status: "failed" })],
    ["a member has lost a declared tag", seen({ tags: { x: "y" } })],
    ["no agent answers", { members: undefined }],
    ["a file was changed", { files: new Map([...files, ["seed.json", "x"]]) }],
    ["one part of the files is older", { files: sealed("2", "1") }],
    ["all files are of another generation", { files: sealed("2", "2") }],
    ["a member lacks what no diff shows", { differences: [hotfix] }],
    ["the files cannot be read", { files: undefined }],
  ])("is incremented when %s", (_, changes) => {
    expect(generations(changes).ofCluster(expected, secrets)).toBe("2");
  });

  test("keeps it when a member is down that is recreated anyway", () => {
    const gone = seen({ status: "left" });
    expect(generations(gone, ["joiner"]).ofCluster(expected, secrets)).toBe("1");
    const drifted = new Map([["joiner", [edit]]]);
    expect(generations({ differences: [hotfix] }).ofCluster(expected, secrets, ["joiner"])).toBe(
      "1",
    );
    expect(generations({ ...gone, drifted }).ofCluster(expected, secrets)).toBe("1");
  });
});
