import type * as pulumi from "@pulumi/pulumi";
import { describe, expect, test, vi } from "vitest";
import { labelList } from "../../../../lib/naming/labels.ts";
import { hostAgentType } from "../../../../lib/naming/resourceTypes.ts";
import { begun, labels } from "../../support/cluster.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";
import { info } from "../../support/fakeEngine/forms.ts";
import { ofType, revealSecret, stateOf, told, types } from "../../support/mocks.ts";
import { deploy, deployWatched } from "../../support/program.ts";

describe.each([false, true])("in a preview: %s", (preview) => {
  test("a process is started with its generation, and reads its secrets", async () => {
    vi.stubEnv("PULUMI_CONFIG_SECRET_KEYS", '["serf:gossipKey"]');
    const gossipKey = Buffer.alloc(32).toString("base64");
    const { declared } = await deploy({
      preview,
      config: { gossipKey, profile: "wan" },
      state: begun,
    });
    const { inputs } = ofType(declared, types.command)["host"]!;
    expect(inputs).toMatchObject({ addPreviousOutputInEnv: false });
    const input = JSON.parse(revealSecret(inputs["stdin"]) as string) as Record<string, unknown>;
    expect(input).toMatchObject({
      name: "serf-test-host",
      address: "172.30.0.1",
      generation: "1",
      dir: ".serf/host/test",
      join: "127.0.0.1:7946",
      isFirst: false,
      rpcPort: 7373,
      profile: "wan",
      tags: { role: "host" },
      labels,
      gossipKey,
    });
    expect(input).toHaveProperty("rpcToken");
  });

  test("a container follows an earlier process, and does not wait for the network", async () => {
    const { declared } = await deploy({ preview, config: { hostAgentIn: "container" } });
    const { inputs } = ofType(declared, types.container)["host"]!;
    expect(inputs).toMatchObject({ name: "serf-test-host", networkMode: "host" });
    expect(inputs).not.toHaveProperty("networksAdvanced");
    const previous = ofType(declared, types.command)["host-former"]!;
    expect(previous.inputs["create"]).toMatch(/hostAgent.ts stop$/);
    expect(told(declared, "host-former")).toEqual({ dir: ".serf/host/test" });
  });
});

test.each([
  ["is new", [], null, types.container],
  ["has a process", stateOf([[hostAgentType, "host", {}]]), null, types.command],
  ["is on an engine that remaps users", [], ["name=userns"], types.command],
])("the host agent of an advertised stack that %s", async (_, state, SecurityOptions, type) => {
  const engine = new FakeEngine();
  engine.answers["GET /info"] = () => ({ ...info(engine), SecurityOptions });
  const config = { advertise: "192.0.2.10" };
  const { declared } = await deploy({ config, state: [...begun, ...state], engines: [engine] });
  expect(ofType(declared, type)).toHaveProperty("host");
});

test("a container stops the process again when a failed change to a process is reverted", async () => {
  const stopAfter = async (state: ReturnType<typeof stateOf>) => {
    let ignored: unknown;
    const spy: pulumi.ResourceTransformation = ({ name, opts }) => {
      if (name === "host-former") ignored = opts.ignoreChanges;
      return undefined;
    };
    const config = { hostAgentIn: "container" };
    const declared = await deployWatched(spy, { config, state: [...begun, ...state] });
    return {
      triggers: ofType(declared, types.command)["host-former"]!.inputs["triggers"],
      ignored,
    };
  };
  // The process has removed the container, and Pulumi has deleted nothing.
  const container = { name: "serf-test-host", labels: labelList({ "serf.generation": "1" }) };
  const halfway = stateOf([
    [types.command, "host-former", {}],
    [types.container, "host", container],
    [hostAgentType, "host", {}],
  ]);
  expect(await stopAfter(halfway)).toEqual({ triggers: ["2"], ignored: undefined });
  // Afterwards the command shows no change.
  expect(await stopAfter(halfway.slice(0, 2))).toEqual({ ignored: ["triggers"] });
});
