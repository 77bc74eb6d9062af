// `npm run rotate-key` reports what its `up` does, so it must really ask that `up` for another key.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { invoke } from "../../../support/invoke.ts";
import "../../../../cli/rotateKey.ts";
import { previewForReview } from "../../../../cli/preview/preview.ts";
import { runPulumi } from "../../../../cli/backend/runPulumi.ts";
import { readState } from "../../../../cli/stack/state.ts";
import { bringUp, planRefreshOptions } from "../../../../cli/start/up.ts";
import { stackFileOf } from "../../../../lib/pulumi/projectFiles.ts";
import { gossipKeyError } from "../../../../lib/serf/keyring.ts";
import { clusterSecretsType } from "../../../../lib/naming/resourceTypes.ts";
import { parsePreview } from "../../../../lib/review/preview.ts";
import { labels } from "../../support/cluster.ts";
import { resources } from "../../support/deployed.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";
import { memberIn, runAgent } from "../../support/fakeMembers.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

vi.mock(import("../../../../cli/stack/recovery.ts"));
vi.mock(import("../../../../cli/backend/runPulumi.ts"));
vi.mock(import("../../../../cli/start/up.ts"));
vi.mock(import("../../../../cli/preview/preview.ts"));
vi.mock(import("../../../../cli/stack/state.ts"), async (original) => ({
  ...(await original()),
  readState: vi.fn(),
}));
vi.mock(import("../../../../lib/pulumi/projectFiles.ts"), async (original) => ({
  ...(await original()),
  stackFileOf: vi.fn(),
}));

let printed: string[];
let engine: FakeEngine;
let file: string;

beforeEach(() => {
  vi.resetAllMocks();
  [printed, engine, file] = [[], new FakeEngine(), join(temporaryFolder(), "Pulumi.test.yaml")];
  vi.mocked(stackFileOf).mockReturnValue(file);
  vi.mocked(runPulumi).mockImplementation(() => {
    writeFileSync(file, "requested");
    return Promise.resolve("");
  });
  vi.spyOn(console, "log").mockImplementation((line: string) => printed.push(line));
  vi.mocked(bringUp).mockResolvedValue(0);
  vi.mocked(planRefreshOptions).mockResolvedValue([]);
  previewIs("none");
});

/** @param name a recorded preview. */
function previewIs(name: string, error?: string): void {
  const output = readFileSync(`test/unit/lib/review/previews/${name}.json`, "utf8");
  vi.mocked(previewForReview).mockResolvedValue({
    ...parsePreview(output),
    ...(error && { error }),
  });
}

afterEach(() => vi.restoreAllMocks());

function stateAfter(keyRotation: number) {
  const urn = `urn:pulumi:test::serf::${clusterSecretsType}::secrets`;
  const secrets = { urn, type: clusterSecretsType, inputs: { keyRotation } };
  return { exists: true, resources: [...resources, secrets] };
}

/** @param keyRotation that of the last `up`. */
function rotateKey(config: object, keyRotation = 0): Promise<number> {
  return invoke("rotate-key", [], { engines: [engine], config, ...stateAfter(keyRotation) });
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
  await rotateKey({ gossipKey: "old" });
  const [args, , options] = vi.mocked(runPulumi).mock.calls[0]!;
  expect(args).toEqual([...set, "--secret", "gossipKey"]);
  expect(gossipKeyError(options!.input!, true)).toBeUndefined();
  expect(printed.join()).not.toContain(options!.input);
});

test.each([["# As the user wrote it.\n"], [undefined]])(
  "an `up` that fails before it generates the key leaves the file as it was: %j",
  async (text) => {
    if (text !== undefined) writeFileSync(file, text);
    vi.mocked(bringUp).mockResolvedValue(255);
    vi.mocked(readState).mockResolvedValue(stateAfter(0));
    expect(await rotateKey({})).toBe(255);
    expect(existsSync(file) ? readFileSync(file, "utf8") : undefined).toBe(text);
  },
);

test.each([
  ["the key was generated", {}, stateAfter(1)],
  ["the state cannot be read", {}, { ...stateAfter(0), stateError: {} as never }],
  ["no member tells whether it has the key", { gossipKey: "old" }, stateAfter(0)],
])("the request stays after a failed `up` if %s", async (_, config, state) => {
  vi.mocked(bringUp).mockResolvedValue(255);
  vi.mocked(readState).mockResolvedValue(state);
  expect(await rotateKey(config)).toBe(255);
  expect(readFileSync(file, "utf8")).toBe("requested");
  expect(printed.at(-1)).toContain("completes the rotation");
});

test("an edit of the file during the `up` is kept", async () => {
  vi.mocked(readState).mockResolvedValue(stateAfter(0));
  vi.mocked(bringUp).mockImplementation(() => {
    writeFileSync(file, "edited");
    return Promise.resolve(255);
  });
  await rotateKey({});
  expect(readFileSync(file, "utf8")).toBe("edited");
});

test("no key is requested while a running member is cut off", async () => {
  const [seed, joiner] = ["seed", "joiner"].map((role) =>
    engine.addContainer(role, {
      labels: { ...labels, "serf.role": role },
      addresses: { net: "10.9.0.2" },
    }),
  );
  runAgent(seed!, () => [memberIn(seed!), { ...memberIn(joiner!), status: "failed" }]);
  await expect(rotateKey({})).rejects.toThrow("joiner is running but the cluster cannot reach it");
  expect(runPulumi).not.toHaveBeenCalled();
});

test("no further key is requested while an earlier change of the key cannot be completed", async () => {
  const urn = "urn:pulumi:test::serf::serf:cluster:Storage$command:local:Command::storage";
  vi.mocked(previewForReview).mockResolvedValue({ steps: [{ op: "update", urn }] });
  vi.mocked(bringUp).mockResolvedValue(255);
  expect(await rotateKey({})).toBe(255);
  expect(runPulumi).not.toHaveBeenCalled();
});

test("a stack without encryption is refused", async () => {
  await expect(rotateKey({ encryptGossip: false })).rejects.toThrow("has no key to rotate");
  expect(bringUp).not.toHaveBeenCalled();
});

test("other changes are named, and nothing is changed", async () => {
  previewIs("grow");
  await expect(rotateKey({})).rejects.toThrow(
    /members? joins?[^]*git stash.*by hand.*\.env[^]*npm start -- --stack test/,
  );
  expect(existsSync(file)).toBe(false);
  expect(bringUp).not.toHaveBeenCalled();
});

test("a failed preview does not count as one without changes", async () => {
  previewIs("fault", "no engine");
  await expect(rotateKey({})).rejects.toThrow("the preview has failed: no engine");
  expect(existsSync(file)).toBe(false);
  expect(bringUp).not.toHaveBeenCalled();
});
