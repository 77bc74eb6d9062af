import { beforeEach, expect, test, vi } from "vitest";
import { randomNumbers } from "../../../../support/random.ts";
import { type Declared, type Mode, types } from "../../../support/mocks.ts";
import { deploy } from "../../../support/program.ts";

beforeEach(() => {
  vi.stubEnv("PULUMI_CONFIG_SECRET_KEYS", '["serf:secrets"]');
});

const withPattern = (pattern: string) => ({ providers: { docker: { pattern } } });
const withStackName = withPattern("${project}-${stack}-${name}-${hex(7)}");

function configWith({ group = "web", secret = "key", hasFiles = false, hasBalancer = false } = {}) {
  const files = hasFiles ? { "/etc/app.json": "tsconfig.json" } : {};
  const app = { image: "nginx:1.29", port: 80, secrets: [secret], files };
  return {
    gossipPort: "auto",
    rpcPort: "auto",
    swarm: "services",
    registry: "registry.example:5000/serf",
    groups: JSON.stringify({ [group]: { count: 1, app } }),
    secrets: JSON.stringify({ [secret]: "s3cret" }),
    ...(hasBalancer && { balancer: '{"port": 8080, "address": "0.0.0.0"}' }),
  };
}

/** The program's error, which must come before any service, config or secret is declared. */
async function errorOf(mode: Mode): Promise<string | undefined> {
  const declared: Declared[] = [];
  try {
    await deploy(mode, declared);
    return undefined;
  } catch (error) {
    expect(declared.filter(({ type }) => type.startsWith("docker:"))).toEqual([]);
    return (error as Error).message;
  }
}

test("a stack's name that is too long for Swarm is refused", async () => {
  const stack = "s".repeat(27);
  const config = { ...configWith(), groups: "{}" };
  expect(await errorOf({ stack, config, autonaming: withStackName })).toBe(
    `The stack cannot be brought up here: the name of the Swarm secret serf-${stack}-swarm-secrets-rpc-config-xxxxxxx ` +
      "would have 65 characters, but must have at most 64; choose a shorter name for the stack",
  );
});

test("the error names the group and the secret", async () => {
  const [group, secret] = ["g".repeat(16), "k".repeat(45)];
  const error = await errorOf({ stack: "s".repeat(30), config: configWith({ group, secret }) });
  expect(error).toContain("for 2 reasons");
  expect(error).toContain(
    `but must have at most 63; choose a shorter name for groups.${group} or for the stack`,
  );
  expect(error).toContain(
    `but must have at most 64; choose a shorter name for secrets.${secret} or for the stack`,
  );
});

test("a resource that exists is not refused, since it keeps its name", async () => {
  const secret = "k".repeat(45);
  const urn = `urn:pulumi:test::serf::serf:swarm:UserSecrets$${types.secret}::app-secrets-${secret}`;
  const state = [{ urn, type: types.secret, outputs: {} }];
  expect(await errorOf({ config: configWith({ secret }), state })).toBeUndefined();
});

test.each([1, 2, 3, 4, 5, 6, 7, 8])(
  "a stack is refused exactly if it declares a name that is too long (seed %i)",
  async (seed) => {
    const random = randomNumbers(seed);
    const word = (max: number) => "w".repeat(1 + Math.floor(random() * max));
    const stack = word(12);
    const [hasFiles, hasBalancer] = [random() < 0.5, random() < 0.5];
    const config = configWith({ group: word(16), secret: word(24), hasFiles, hasBalancer });
    const { declared } = await deploy({ stack, config });

    const limits = { [types.service]: 63, [types.serviceConfig]: 64, [types.secret]: 64 };
    for (const [type, limit] of Object.entries(limits)) {
      const automatic = declared.filter((one) => one.type === type && !("name" in one.inputs));
      const room = limit - Math.max(...automatic.map(({ name }) => name.length));
      const withSuffix = (length: number) => {
        const resources = { [type]: { pattern: `\${name}\${hex(${length})}` } };
        return errorOf({ stack, config, autonaming: { providers: { docker: { resources } } } });
      };
      expect(await withSuffix(room)).toBeUndefined();
      expect(await withSuffix(room + 1)).toContain(
        `${limit + 1} characters, but must have at most ${limit}`,
      );
    }
  },
);
