// A saved plan deploys what was reviewed, or is refused before anything changes.
import { isUnknown } from "@pulumi/pulumi";
import { rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { planVariable } from "../../lib/pulumi/pulumiCommand.ts";
import { generationLabel, labelList, secretsRevisionLabel } from "../../lib/naming/labels.ts";
import {
  appType,
  type RecordedResource,
  unknownString,
  workloadImageType,
} from "../../lib/naming/resourceTypes.ts";
import { FakeEngine, startable } from "./support/fakeEngine.ts";
import { type Declared, labelsIn, ofType, revealSecret, told, types } from "./support/mocks.ts";
import { deploy, downEngine, names } from "./support/program.ts";

// The program reads the path only once. Without the file there is no plan.
const planFile = join(tmpdir(), `serf-plan-${process.pid}.json`);

beforeEach(() => {
  vi.stubEnv(planVariable, planFile);
  vi.stubEnv("PULUMI_CONFIG_SECRET_KEYS", '["serf:secrets"]');
  return () => rmSync(planFile, { force: true });
});

function recorded(parent: string, type: string, name: string, outputs: object): RecordedResource {
  const urn = `urn:pulumi:test::serf::${parent}$${type}::${name}`;
  return { urn, type, outputs: { ...outputs } };
}

function savePlan({ urn }: RecordedResource, updates: object): void {
  const resourcePlans = { [urn]: { goal: { inputDiff: { updates } } } };
  writeFileSync(planFile, JSON.stringify({ resourcePlans }));
}

function configOf(group: object, password = "same") {
  const groups = JSON.stringify({ web: { count: 1, ...group } });
  return { hostAgent: "false", joiners: "0", groups, secrets: JSON.stringify({ password }) };
}

describe("a workload whose tag may have moved", () => {
  const config = configOf({ workload: { image: "site:1" } });
  const base = (imageId: string) =>
    recorded(workloadImageType, types.image, "web-workload-base", { name: "site:1", imageId });
  const build = recorded(workloadImageType, types.command, "web-workload-build", {
    stdout: JSON.stringify({ name: "site:1", id: "sha256:old" }),
  });
  const triggersIn = (declared: readonly Declared[]) =>
    ofType(declared, types.image)["web-workload-base"]!.inputs["pullTriggers"];

  function engineWith(...untagged: string[]): FakeEngine {
    const engine = new FakeEngine();
    engine.addImage("sha256:new", { ...startable, names: ["site:1"] });
    for (const id of untagged)
      engine.addImage(id, { ...startable, config: { Cmd: ["serve", id] } });
    return engine;
  }

  test.for([
    ["the running image", "sha256:old", {}, "sha256:old"],
    ["the running image, which a refresh has missed", "sha256:new", {}, "sha256:old"],
    ["another image", "sha256:old", { pullTriggers: ["sha256:reviewed"] }, "sha256:reviewed"],
  ] as const)("is built as its plan says: from %s", async ([, recordedId, updates, expected]) => {
    savePlan(base(recordedId), updates);
    const engines = [engineWith("sha256:old", "sha256:reviewed")];
    const { declared } = await deploy({ config, engines, state: [base(recordedId), build] });
    expect(told(declared, "web-workload-build")).toMatchObject({
      workloadImage: "site:1",
      workloadImageId: expected,
    });
  });

  test("is refused if the image of its plan is gone", async () => {
    savePlan(base("sha256:old"), {});
    const declared: Declared[] = [];
    const deployment = { config, engines: [engineWith()], state: [base("sha256:old"), build] };
    await expect(deploy(deployment, declared)).rejects.toThrow(
      "The image of the saved plan is gone. groups.web.workload.image is site:1, which names another image now",
    );
    expect([types.command, types.container].flatMap((type) => names(declared, type))).toEqual([]);
  });

  test("follows it in the next `up`, although the plan has recorded the new image", async () => {
    const engines = [engineWith("sha256:old")];
    const { declared } = await deploy({ config, engines, state: [base("sha256:new"), build] });
    expect(triggersIn(declared)).toEqual(["sha256:new"]);
  });

  test("gets a new image, as planned, if the plan did not know a name that is the same", async () => {
    savePlan(base("sha256:new"), { name: unknownString, pullTriggers: unknownString });
    const { declared } = await deploy({
      config,
      engines: [engineWith()],
      state: [base("sha256:new")],
    });
    expect(triggersIn(declared)).toEqual(["again"]);
  });
});

// Pulumi fails if a replacement of the plan does not happen.
describe.for([
  ["workload", "web-1", secretsRevisionLabel],
  ["app", "web-1-app", generationLabel],
] as const)("%s: a secret that a preview does not know", ([kind, name, label]) => {
  const group = { [kind]: { image: "site:1", secretEnvironment: { PASSWORD: "password" } } };
  const labels = { "serf.member": "serf-test-web-1", [generationLabel]: "1", [label]: "4" };
  const container = recorded(appType, types.container, name, {
    name: `serf-test-${name}`,
    labels: labelList(labels),
    uploads: [{ file: "/run/secrets/password", content: "same" }],
  });

  async function counterWith(password: string): Promise<string | undefined> {
    const config = configOf(group, password);
    // Without an engine, nothing but the secret and the plan can replace the container.
    const deployment = { config, preview: true, engines: [downEngine()], state: [container] };
    const { declared } = await deploy(deployment);
    return labelsIn(ofType(declared, types.container)[name]!)[label];
  }

  test("replaces the container as planned, even if it turns out to be the same", async () => {
    expect(await counterWith(unknownString)).toSatisfy(isUnknown);
    expect(await counterWith("same")).toBe("4");
    savePlan(container, { labels: labelList({ [label]: unknownString }) });
    expect(await counterWith("same")).toBe("5");
  });
});

// Since Pulumi 3.279, an unknown value in a plan matches a secret only if it is a secret itself.
describe("an input is a secret in a preview if it is one in the update", () => {
  const program = { image: "site:1", port: 80, secrets: ["password"] };
  const registry = "registry.example:5000/serf";
  const templates = { "/etc/haproxy.cfg": { source: "examples/haproxy/haproxy.cfg.tmpl" } };

  function isSecret(input: unknown): boolean {
    try {
      revealSecret(input);
      return true;
    } catch {
      return false;
    }
  }

  test.each([
    ["members", { events: JSON.stringify([{ name: "deployed" }]), handlers: '{"hosts":"user"}' }],
    ["an app", { ...configOf({ app: program }), balancer: '{"port":8080}' }],
    ["a workload", configOf({ workload: { ...program, templates } })],
    [
      "an app's service",
      {
        ...configOf({ app: program }),
        hostAgent: "true",
        swarm: "services",
        registry,
        gossipPort: "auto",
        rpcPort: "auto",
      },
    ],
  ])("with %s", async (_, config) => {
    const secretInputs = async (preview: boolean) => {
      const engine = new FakeEngine();
      engine.addImage("sha256:site", { ...startable, names: ["site:1"] });
      const { declared } = await deploy({ preview, config, engines: [engine] });
      return declared.flatMap(({ name, inputs }) =>
        Object.keys(inputs).flatMap((key) => (isSecret(inputs[key]) ? [`${name}.${key}`] : [])),
      );
    };
    const planned = await secretInputs(true);
    expect(planned).not.toEqual([]);
    expect((await secretInputs(false)).toSorted()).toEqual(planned.toSorted());
  });
});
