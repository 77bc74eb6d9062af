import * as pulumi from "@pulumi/pulumi";
import { describe, expect, test } from "vitest";
import { begun, labels } from "../../support/cluster.ts";
import { labelsIn, ofType, types } from "../../support/mocks.ts";
import { deploy, deployWatched } from "../../support/program.ts";

const config = { joiners: "1", groups: '{"web":{"count":1}}', gossipPort: "7979", profile: "wan" };

describe.each([false, true])("in a preview: %s", (preview) => {
  const containersOf = async () => {
    const { declared } = await deploy({ preview, config, state: begun });
    return ofType(declared, types.container);
  };

  test("the seed has the fixed address and the volumes, and publishes gossip", async () => {
    const containers = await containersOf();
    const { inputs } = containers["seed"]!;
    expect(inputs["networksAdvanced"]).toEqual([{ name: "serf-test", ipv4Address: "172.30.0.2" }]);
    expect(inputs["ports"]).toEqual(
      ["tcp", "udp"].map((protocol) => ({
        internal: 7946,
        external: 7979,
        ip: "127.0.0.1",
        protocol,
      })),
    );
    expect(inputs).toMatchObject({
      stopTimeout: 10,
      destroyGraceSeconds: 10,
      command: ["seed.json", "-node=serf-test-seed", "-bind=172.30.0.2:7946", "-profile=wan"],
      volumes: [
        { volumeName: "serf-test-config", containerPath: "/etc/serf/config", readOnly: true },
        { volumeName: "serf-test-data", containerPath: "/var/lib/serf" },
      ],
    });
    expect(inputs).not.toHaveProperty("uploads");
    expect(inputs["envs"]).toEqual(["GOMAXPROCS=1", "SERF_DATA=/var/lib/serf/serf-test-seed"]);
    expect(labelsIn(containers["seed"]!)).toEqual({
      ...labels,
      "serf.state": "default-engine-id",
      "serf.role": "seed",
      "serf.group": "seed",
      "serf.spec": expect.stringMatching(/^[0-9a-f]{12}$/) as string,
      "serf.generation": "1",
    });
  });

  test("a container's inputs wait only for the network and for its turn", async () => {
    const outputs: Record<string, string[]> = {};
    const spy: pulumi.ResourceTransformation = ({ type, name, props }) => {
      if (type === types.container) outputs[name] = outputsIn(props);
      return undefined;
    };
    await deployWatched(spy, { preview, config });
    const pending = ["networksAdvanced.0.name", "waitTimeout"];
    expect(outputs).toEqual({ seed: pending, "joiner-1": pending, "web-1": pending });
  });
});

/** The paths of values that are outputs. */
function outputsIn(value: unknown, path = ""): string[] {
  if (pulumi.Output.isInstance(value) || value instanceof Promise) return [path];
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([key, part]) =>
    outputsIn(part, path === "" ? key : `${path}.${key}`),
  );
}

test("a member's container is deleted before its replacement is created, which needs its name and address", async () => {
  const options: Record<string, boolean | undefined> = {};
  const spy: pulumi.ResourceTransformation = ({ type, name, opts }) => {
    if (type === types.container)
      options[name] = (opts as pulumi.CustomResourceOptions).deleteBeforeReplace;
    return undefined;
  };
  await deployWatched(spy, { config: { ...config, hostAgentIn: "container" } });
  expect(options).toEqual({ seed: true, "joiner-1": true, "web-1": true, host: true });
});
