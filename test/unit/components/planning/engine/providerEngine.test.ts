import { afterEach, expect, test, vi } from "vitest";
import { withProviderEngine } from "../../../../../components/planning/engine/providerEngine.ts";
import { stackCluster } from "../../../../../components/runtime/cluster.ts";
import { settingsRecord } from "../../../../../lib/review/settings.ts";
import { declare } from "../../../support/mocks.ts";

afterEach(() => vi.unstubAllEnvs());

const host = "ssh://private.example";

/** The settings as the state records them for the next review. */
async function recorded(config: Record<string, string>, secretKeys: readonly string[]) {
  vi.stubEnv("PULUMI_CONFIG_SECRET_KEYS", JSON.stringify(secretKeys));
  const program = async () => {
    const { values, isSecret } = (await withProviderEngine(stackCluster())).configuration;
    return JSON.stringify(settingsRecord(values, isSecret));
  };
  return (await declare(program, { config })).returned;
}

test.for(["docker:host", "serf:dockerHost"])(
  "%s is recorded in plain text only if it is no secret",
  async (key) => {
    expect(await recorded({ [key]: host }, [])).toContain(host);
    expect(await recorded({ [key]: host }, [key])).not.toContain(host);
  },
);

test("a secret docker:certPath is not recorded in plain text", async () => {
  const config = { "docker:host": "tcp://engine.example:2376", "docker:certPath": "/private" };
  expect(await recorded(config, [])).toContain("/private");
  expect(await recorded(config, ["docker:certPath"])).not.toContain("/private");
});

test("the other settings stay secret beside docker:host", async () => {
  const config = { "docker:host": host, "serf:owner": "private-owner" };
  expect(await recorded(config, ["serf:owner"])).not.toContain("private-owner");
});
