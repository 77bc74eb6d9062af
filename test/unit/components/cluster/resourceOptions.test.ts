import { local } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { setTimeout } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { begun } from "../../support/cluster.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";
import { type Declared, ofType, stateOf, types } from "../../support/mocks.ts";
import { addMember, deployProgram } from "../../support/program.ts";
import { editedProgram, type Edits } from "../../support/editedProgram.ts";
import type { DeclaredMembers } from "../../../../components/cluster/topology.ts";
import { Schedule } from "../../../../lib/cluster/rollout/schedule.ts";
import * as facts from "../../../../lib/review/facts.ts";

/** Deploys without a preview, as `up --skip-preview` does. */
async function refusalOf(edits: Edits, config = {}): Promise<string> {
  const declared: Declared[] = [];
  const outcome = await deployProgram(editedProgram(edits), { config }, declared).then(
    () => "deployed",
    (error: unknown) => (error as Error).message,
  );
  // The SDK registers resources in the background.
  await setTimeout(50);
  expect(declared.map(({ name }) => name)).toEqual(["default-engine"]);
  return outcome;
}

type Options = Required<pulumi.ComponentResourceOptions>;
const transforms = "in the option `transforms`";

/** Each option of the SDK is here, so the type check reports a new one. Undefined marks one that is passed on. */
const advice: Record<keyof Options, string | undefined> = {
  aliases: undefined,
  dependsOn: undefined,
  hideDiffs: undefined,
  hooks: undefined,
  transformations: undefined,
  transforms: undefined,
  parent: "`aliases: [{ parent: PARENT }]`",
  protect: "config set --stack test protect true`",
  provider: "config set --stack test dockerHost ADDRESS`",
  providers: "config set --stack test dockerHost ADDRESS`",
  retainOnDelete: "config set --stack test retainData true`",
  deletedWith: "config set --stack test retainData true`",
  customTimeouts: transforms,
  envVarMappings: transforms,
  id: transforms,
  ignoreChanges: "leave the setting as it is",
  pluginDownloadURL: transforms,
  replaceOnChanges: transforms,
  replaceWith: transforms,
  replacementTrigger: transforms,
  stateMigrations: transforms,
  urn: transforms,
  version: transforms,
};

test.each(Object.entries(advice).filter(([, text]) => text !== undefined))(
  "the option %s is refused before any resource",
  async (option, text) => {
    const options = { [option]: true };
    for (const [name, edits] of [
      ["seed", { seedOptions: options }],
      ["joiners", { joinersOptions: () => options }],
    ] as const) {
      const refusal = await refusalOf(edits);
      expect(refusal).toContain(`index.ts gives ${name} the option ${option}, but `);
      expect(refusal).toContain(text);
    }
  },
);

test("an option that is turned off is no option", async () => {
  const seedOptions = { protect: false, retainOnDelete: false, parent: undefined as never };
  const { declared } = await deployProgram(editedProgram({ seedOptions }));
  expect(ofType(declared, types.container)).toHaveProperty("seed");
});

test("a user's options are added to the component's own, and reach its children", async () => {
  const seen = new Map<string, pulumi.ResourceOptions>();
  const spy: pulumi.ResourceTransformation = ({ type, name, opts }) =>
    void seen.set(`${type} ${name}`, opts);
  const options = {
    aliases: [{ name: "old" }],
    hideDiffs: ["joinAddress"],
    transformations: [spy],
  };
  await deployProgram(editedProgram({ joinersOptions: () => options }));
  expect(seen.get("serf:cluster:Joiners joiners")).toMatchObject({
    aliases: [{ name: "old" }],
    hideDiffs: ["joiners", "joinAddress"],
    providers: { docker: expect.anything() as unknown },
  });
  expect([...seen.keys()]).toContain(`${types.container} joiner-3`);
});

test.each<[string, (members: DeclaredMembers) => pulumi.Resource, object?]>([
  ["the seed", ({ seed }) => seed],
  ["the joiners", ({ joiners }) => joiners],
  ["a joiner's container", ({ joiners }) => joiners.containers[1]!.resource],
  ["the host agent", ({ host }) => host!],
  ["the host agent that comes first", ({ host }) => host!, { join: "gateway" }],
  ["the image", ({ base }) => base.images.main],
])("a user's resource must not be a child of %s", async (_, parentOf, config) => {
  const atEnd = (members: DeclaredMembers) => ({
    outputs: { id: new local.Command("mine", {}, { parent: parentOf(members) }).id },
  });
  expect(await refusalOf({ atEnd }, config)).toMatch(
    /^index.ts gives mine a parent that belongs to the cluster.*`dependsOn: PARENT`/,
  );
});

test("joiners that depend on the seed get no permit before it, which Pulumi could not use", async () => {
  vi.spyOn(facts, "isReviewed").mockReturnValue(true);
  const record = vi.spyOn(facts, "recordFact").mockReturnValue();
  onTestFinished(() => void vi.restoreAllMocks());
  const firstToGo = async (edits: Edits) => {
    const engine = new FakeEngine();
    const seed = addMember(engine, "seed", "seed", "172.30.0.2");
    const joiner = addMember(engine, "joiner", "joiner-1", "172.30.0.3");
    const state = [...begun, ...stateOf([seed, joiner])];
    const config = { maxUnavailable: "1", joiners: "1", hostAgent: "false" };
    await deployProgram(editedProgram(edits), { preview: true, config, state, engines: [engine] });
    const fact = record.mock.calls.map(([, fact]) => fact).findLast((f) => f.kind === "rollout")!;
    const schedule = new Schedule(fact.graph);
    const up = { health: "up", restarts: 0 } as const;
    schedule.observe(new Map(schedule.members.map(({ name }) => [name, up])), 0);
    return schedule.next(0).members.map(({ name }) => name);
  };
  expect(await firstToGo({})).toEqual(["serf-test-joiner-1"]);
  const joinersOptions = (seed: pulumi.Resource) => ({ dependsOn: seed });
  expect(await firstToGo({ joinersOptions })).toEqual(["serf-test-seed"]);
});
