// Pulumi encrypts and hides only what the program marks as secret.
import type * as pulumi from "@pulumi/pulumi";
import { expect, test, vi } from "vitest";
import { type Declared, ofType, revealSecret, types } from "./support/mocks.ts";
import { deploy, deployWatched } from "./support/program.ts";

const gossipKey = Buffer.alloc(32, 7).toString("base64");
const password = "Zq7xZq7xZq7x";

/** The inputs as JSON, without those that are secrets. */
function inPlainText({ inputs }: Declared): string {
  return JSON.stringify(inputs, (_, value: unknown) => {
    try {
      revealSecret(value);
      return undefined;
    } catch {
      return value;
    }
  });
}

const workload = { image: "db:1", secretEnvironment: { PASSWORD: "password" } };
const withWorkload = {
  groups: JSON.stringify({ db: { count: 1, workload } }),
  secrets: JSON.stringify({ password }),
};

test.each([
  ["containers", {}],
  ["a host agent in a container", { hostAgentIn: "container" }],
  [
    "services",
    {
      swarm: "services",
      registry: "registry.example:5000/serf",
      gossipPort: "auto",
      rpcPort: "auto",
    },
  ],
  ["a workload", withWorkload],
])("with %s, no input or output has a secret in plain text", async (_, config) => {
  vi.stubEnv("PULUMI_CONFIG_SECRET_KEYS", '["serf:gossipKey", "serf:secrets"]');
  const { declared, outputs } = await deploy({ config: { gossipKey, ...config } });
  const encoded = Buffer.from(`["${gossipKey}"]\n`).toString("base64");
  const secret = new RegExp([gossipKey, encoded, password].join("|"));
  expect(JSON.stringify(declared)).toMatch("secrets" in config ? password : secret);
  const leaking = declared.filter((resource) => secret.test(inPlainText(resource)));
  expect(leaking.map(({ name }) => name)).toEqual([]);
  expect(JSON.stringify(outputs)).not.toMatch(secret);
});

test("the encrypted lines of the balancer stay encrypted", async () => {
  vi.stubEnv("PULUMI_CONFIG_SECRET_KEYS", '["serf:balancer"]');
  const haproxy = { frontend: `http-request deny unless { hdr(token) ${password} }` };
  const balancer = JSON.stringify({ port: 8080, haproxy });
  const groups = JSON.stringify({ web: { count: 1, app: { image: "web:1", port: 80 } } });
  const { declared, outputs } = await deploy({ config: { balancer, groups } });
  expect(JSON.stringify(declared)).toContain(password);
  const leaking = declared.filter((resource) => inPlainText(resource).includes(password));
  expect(leaking.map(({ name }) => name)).toEqual([]);
  expect(JSON.stringify(outputs)).not.toContain(password);
});

test("a generated key or token is neither printed nor stored in plain text, and is generated only once", async () => {
  const seen: Record<string, object> = {};
  const spy: pulumi.ResourceTransformation = ({ name, props, opts }) =>
    void (seen[name] = { props, opts });
  await deployWatched(spy, {});
  for (const name of ["secrets-gossip-key", "secrets-rpc-token"]) {
    expect(seen[name], name).toMatchObject({
      props: { logging: "none" },
      opts: { additionalSecretOutputs: ["stdout"], ignoreChanges: ["create"] },
    });
  }
});

test("keyRotation generates another key, and keeps the token", async () => {
  const { declared } = await deploy({ config: { keyRotation: "3" } });
  expect(ofType(declared, types.command)).toMatchObject({
    "secrets-gossip-key": { inputs: { triggers: [3] } },
    "secrets-rpc-token": { inputs: { triggers: [] } },
  });
});
