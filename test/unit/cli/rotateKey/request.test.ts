// `npm run rotate-key` reports what its `up` does, so it must really ask that `up` for another key.
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { invoke } from "../../../support/invoke.ts";
import "../../../../cli/rotateKey.ts";
import { unfinishedMark } from "../../../../cli/support/stack/recovery.ts";
import { runPulumi } from "../../../../cli/support/stack/stack.ts";
import { bringUp } from "../../../../cli/support/up.ts";
import { gossipKeyError } from "../../../../lib/serf/keyring.ts";
import { clusterSecretsType } from "../../../../lib/naming/resourceTypes.ts";
import { resources } from "../../support/deployed.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";

vi.mock(import("../../../../cli/support/stack/recovery.ts"));
vi.mock(import("../../../../cli/support/stack/stack.ts"));
vi.mock(import("../../../../cli/support/up.ts"));
vi.mock(import("../../../../cli/support/stack/salt.ts"), async (original) => ({
  ...(await original()),
  withoutSalts: <T>(work: () => Promise<T>) => work(),
}));

let printed: string[];

beforeEach(() => {
  vi.resetAllMocks();
  printed = [];
  vi.spyOn(console, "log").mockImplementation((line: string) => printed.push(line));
  vi.mocked(unfinishedMark).mockReturnValue("/nonexistent");
  vi.mocked(bringUp).mockResolvedValue(0);
});

afterEach(() => vi.restoreAllMocks());

/** @param keyRotation that of the last `up`. */
function rotateKey(config: object, keyRotation = 0): Promise<number> {
  const urn = `urn:pulumi:test::serf::${clusterSecretsType}::secrets`;
  const secrets = { urn, type: clusterSecretsType, inputs: { keyRotation } };
  return invoke("rotate-key", [], {
    engines: [new FakeEngine()],
    config,
    resources: [...resources, secrets],
  });
}

const set = ["config", "set", "--stack", "test"];

test.each([
  [{}, 0, "1"],
  [{ keyRotation: 4 }, 2, "5"],
  [{ keyRotation: 1 }, 7, "8"],
])("with %j after rotation %i, keyRotation becomes %s", async (config, recorded, next) => {
  expect(await rotateKey(config, recorded)).toBe(0);
  expect(vi.mocked(runPulumi).mock.calls).toMatchObject([[[...set, "keyRotation", next], {}]]);
  expect(bringUp).toHaveBeenCalledAfter(vi.mocked(runPulumi));
});

test("a configured key is replaced by a secret that is neither an argument nor printed", async () => {
  await rotateKey({ gossipKey: "old", advertise: "192.0.2.10" });
  const [args, , options] = vi.mocked(runPulumi).mock.calls[0]!;
  expect(args).toEqual([...set, "--secret", "gossipKey"]);
  expect(gossipKeyError(options!.input!, true)).toBeUndefined();
  expect(printed.join()).toContain("Every member of the cluster has the new key.");
  expect(printed.join()).not.toContain(options!.input);
});

test("a rotation whose `up` fails is no success", async () => {
  vi.mocked(bringUp).mockResolvedValue(255);
  expect(await rotateKey({ gossipKey: "old", advertise: "192.0.2.10" })).toBe(255);
  expect(printed.join()).not.toContain("Every member");
});

test("no further key is requested while a failed `up` cannot be completed", async () => {
  vi.mocked(unfinishedMark).mockReturnValue(import.meta.filename);
  vi.mocked(bringUp).mockResolvedValue(255);
  expect(await rotateKey({})).toBe(255);
  expect(runPulumi).not.toHaveBeenCalled();
});

test("a stack without encryption is refused", async () => {
  await expect(rotateKey({ encryptGossip: false })).rejects.toThrow("has no key to rotate");
  expect(bringUp).not.toHaveBeenCalled();
});
