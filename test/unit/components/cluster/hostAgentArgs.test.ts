import { describe, expect, test, vi } from "vitest";
import { hostAgentType } from "../../../../lib/naming/resourceTypes.ts";
import { begun, labels } from "../../support/cluster.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";
import { info } from "../../support/fakeEngine/forms.ts";
import { ofType, revealSecret, stateOf, told, types } from "../../support/mocks.ts";
import { deploy } from "../../support/program.ts";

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
