import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test, vi } from "vitest";
import { bringUp, recordCurrentEngine, refreshOptions } from "../../../../cli/start/up.ts";
import type { Stack } from "../../../../cli/stack/state.ts";
import type { RecordedResource } from "../../../../lib/naming/resourceTypes.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";

/** The state in the backend. */
const backend = vi.hoisted((): { text: string } => ({ text: "" }));

vi.mock("../../../../cli/pulumi/run.ts", async (original) => ({
  ...(await original<object>()),
  pulumi: () => Promise.resolve(255),
}));
vi.mock("../../../../cli/backend/runPulumi.ts", async (original) => ({
  ...(await original<object>()),
  runPulumi: (args: readonly string[], _: unknown, { input = "" } = {}) => {
    if (args[1] === "import") backend.text = input;
    return Promise.resolve(backend.text);
  },
}));

let engine: FakeEngine;

beforeEach(() => {
  engine = Object.assign(new FakeEngine(), { address: { host: "tcp://10.0.0.6:2375" } });
});

const stackWith = (resources: readonly RecordedResource[]) =>
  ({ stack: "dev", env: {}, resources, engine, engines: [engine] }) as unknown as Stack;

/** The state of a released stack, whose engine has the given address. */
function released(stack: string, host?: string): RecordedResource[] {
  const folder = join(import.meta.dirname, "../../../live/quick/released/stacks");
  const { deployment } = JSON.parse(
    readFileSync(join(folder, `released-${stack}.json`), "utf8"),
  ) as { readonly deployment: { readonly resources: RecordedResource[] } };
  return deployment.resources.map((resource) =>
    resource.type === "pulumi:providers:docker" ? { ...resource, inputs: { host } } : resource,
  );
}

test.each(["dns", "engines"])(
  "Pulumi does not read container contents, and no Swarm is queried (%s)",
  async (stack) => {
    expect(await refreshOptions(engine, released(stack))).toEqual([]);
    expect(engine.requests).toEqual([]);
  },
);

test("services are read through the manager that this process uses", async () => {
  const here = engine.address.host;
  expect(await refreshOptions(engine, released("services", here))).toEqual(["--refresh"]);
  const lost = released("services", "tcp://10.214.77.11:2375");
  expect(await refreshOptions(engine, lost)).toEqual(["--refresh", "--run-program"]);
});

test("the state gets the engine's current address, which Pulumi and the commands use for deletion", async () => {
  const here = engine.address.host;
  const previous = { DOCKER_HOST: "tcp://10.0.0.5:2376", DOCKER_TLS_VERIFY: "1", SERF_OWN: "kept" };
  const noTls = { DOCKER_TLS_VERIFY: "", DOCKER_TLS: "", DOCKER_CERT_PATH: "" };
  const resource = (type: string, inputs: Record<string, unknown>) => ({
    urn: type,
    type,
    inputs,
    outputs: inputs,
  });
  const command = "command:local:Command";
  const others = [resource(command, { stdin: "x" }), resource("docker:index/volume:Volume", {})];
  const resources = [
    resource("pulumi:providers:docker", { host: previous.DOCKER_HOST, certPath: "/certs" }),
    resource(command, { environment: previous }),
    ...others,
  ];
  backend.text = JSON.stringify({ version: 3, deployment: { resources } });
  const renamed = [
    resource("pulumi:providers:docker", { host: here, certPath: "" }),
    resource(command, { environment: { SERF_OWN: "kept", DOCKER_HOST: here, ...noTls } }),
    ...others,
  ];
  expect((await recordCurrentEngine(stackWith(resources))).resources).toEqual(renamed);
  expect(JSON.parse(backend.text)).toEqual({ version: 3, deployment: { resources: renamed } });
});

test.each([
  ["own", "the engine has moved"],
  ["another", "it is another one"],
])("before an `up` the state gets it if it is the stack's engine (network: %s, %s)", async (id) => {
  const here = engine.address.host;
  engine.addNetwork("serf-dev", { id });
  const resource = (type: string, name: string, outputs: Record<string, unknown>) => ({
    urn: `urn:pulumi:dev::serf::${type}::${name}`,
    type,
    outputs,
  });
  const previous = "tcp://10.0.0.5:2375";
  const resources = [
    resource("pulumi:providers:docker", "default-engine", { host: previous }),
    resource("docker:index/network:Network", "network", { id: "own", name: "serf-dev" }),
  ];
  backend.text = JSON.stringify({ deployment: { resources } });
  expect(await bringUp(stackWith(resources))).toBe(255);
  expect(backend.text).toContain(id === "own" ? here : previous);
});
