// What the whole program does with what it finds on its engine.
import { describe, expect, test } from "vitest";
import { type FakeContainer, FakeEngine } from "./support/fakeEngine.ts";
import { type Declared, ofType, stateOf, types } from "./support/mocks.ts";
import { addMember, deploy, generationsIn, ownLabels } from "./support/program.ts";

const provider = [types.provider, "default-engine", {}] as const;

test("a conflict on the engine is refused before anything is created", async () => {
  const engine = new FakeEngine();
  engine.addNetwork("office", { subnet: "172.30.0.0/16" });
  engine.addContainer("serf-test-seed");
  const declared: Declared[] = [];
  const failure = deploy({ engines: [engine] }, declared);
  await expect(failure).rejects.toThrow(/subnet is 172\.30\.0\.0\/24.* office/);
  await expect(failure).rejects.toThrow("serf-test-seed");
  expect(declared.map(({ type }) => type)).toEqual([types.provider]);
  expect(engine.changes).toEqual([]);
});

test("an `up` removes what an interrupted one has not recorded, except an app that has started", async () => {
  const engine = new FakeEngine();
  const add = (name: string, role: string, state: "created" | "running") =>
    engine.addContainer(name, { labels: { ...ownLabels, "serf.role": role }, state });
  add("unrecorded-joiner", "joiner", "running");
  add("unstarted-app", "app", "created");
  add("serving-app", "app", "running");
  const deployment = { config: { joiners: "0" }, state: stateOf([provider]), engines: [engine] };
  await deploy({ ...deployment, preview: true });
  expect(engine.changes).toEqual([]);
  await deploy(deployment);
  expect(engine.containers.map(({ name }) => name)).toEqual(["serving-app"]);
});

test("only the members that have stopped, or whose agent does not answer, are recreated", async () => {
  const engine = new FakeEngine();
  const state = stateOf([
    provider,
    addMember(engine, "seed", "seed", "172.30.0.2"),
    ...[1, 2, 3].map((index) =>
      addMember(engine, "joiner", `joiner-${index}`, `172.30.0.${index + 2}`),
    ),
  ]);
  const [, , stopped, silent] = engine.containers;
  stopped!.state = "exited";
  delete silent!.serve;
  const { declared } = await deploy({
    config: { joiners: "3" },
    state,
    engines: [engine],
    preview: true,
  });
  expect(Object.keys(ofType(declared, types.container))).toHaveLength(4);
  expect(generationsIn(declared)).toMatchObject({
    seed: "4",
    "joiner-1": "4",
    "joiner-2": "5",
    "joiner-3": "5",
  });
});

describe("if no agent answers", () => {
  function overloaded() {
    const engine = new FakeEngine();
    const state = stateOf([
      provider,
      addMember(engine, "seed", "seed", "172.30.0.2"),
      addMember(engine, "joiner", "joiner-1", "172.30.0.3"),
    ]);
    for (const container of engine.containers) delete container.serve;
    return { config: { joiners: "1" }, state, engines: [engine] };
  }

  test.each([false, true])("no member is declared or changed (preview: %s)", async (preview) => {
    const [stack, declared] = [overloaded(), [] as Declared[]];
    await expect(deploy({ ...stack, preview }, declared)).rejects.toThrow("state is unknown");
    expect(declared.map(({ type }) => type)).toEqual([types.provider]);
    expect(stack.engines[0]!.changes).toEqual([]);
  });

  test("the members that the error says to stop are then replaced", async () => {
    const stack = overloaded();
    const error = await deploy(stack).then(() => "", String);
    const names = /`docker stop (.+?)`/.exec(error)![1]!.split(" ");
    for (const found of stack.engines[0]!.containers)
      if (names.includes(found.name)) found.state = "exited";
    expect(generationsIn((await deploy(stack)).declared)).toMatchObject({
      seed: "5",
      "joiner-1": "5",
    });
  });
});

describe("a member that Docker has restarted", () => {
  async function declaredWith(found: Partial<FakeContainer>) {
    const engine = new FakeEngine();
    const state = stateOf([
      provider,
      addMember(engine, "seed", "seed", "172.30.0.2"),
      addMember(engine, "joiner", "joiner-1", "172.30.0.3"),
    ]);
    Object.assign(engine.containers[1]!, found);
    const config = { joiners: "1", maxUnavailable: "1" };
    return (await deploy({ config, state, engines: [engine], preview: true })).declared;
  }

  /** A container that runs, after Docker has delayed its start by some seconds. */
  const restarted = (restarts: number, delay: number, uptime: string) => ({
    restarts,
    uptime,
    finishedAt: new Date(0).toISOString(),
    startedAt: new Date(delay * 1000).toISOString(),
  });

  test.each(["Less than a second", "1 second", "9 seconds (health: starting)"])(
    "is planned alike between two exits and after a run of %s, so that a saved plan applies",
    async (uptime) => {
      const inputsIn = (declared: readonly Declared[]) =>
        Object.fromEntries(declared.map(({ type, name, inputs }) => [`${type} ${name}`, inputs]));
      const waiting = await declaredWith({ state: "restarting", restarts: 6 });
      expect(generationsIn(waiting)).toMatchObject({ "joiner-1": "5" });
      expect(inputsIn(await declaredWith(restarted(7, 6.4, uptime)))).toEqual(inputsIn(waiting));
    },
  );

  test.each([
    ["has recovered", restarted(7, 6.4, "10 seconds")],
    ["has exited once, on a slow host", restarted(1, 2, "1 second")],
    ["exits only after long runs", restarted(7, 0.3, "1 second")],
  ])("is kept if it %s", async (_, found) => {
    expect(generationsIn(await declaredWith(found))).toMatchObject({ "joiner-1": "4" });
  });
});
