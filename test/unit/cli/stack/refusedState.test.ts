import { afterEach, expect, test, vi } from "vitest";
import { inspectCommands } from "../../../../cli/commandLines/cluster.ts";
import { deployCommands, appCommands } from "../../../../cli/commandLines/deploy.ts";
import type { CommandLine } from "../../../../cli/commandLines/types.ts";
import { command } from "../../../../cli/stack/command.ts";
import { runPulumi } from "../../../../cli/backend/runPulumi.ts";
import { labelList } from "../../../../lib/naming/labels.ts";
import { commandStackVariable } from "../../../../lib/pulumi/organization.ts";
import { ownershipType, type RecordedResource } from "../../../../lib/naming/resourceTypes.ts";
import { run } from "../../../../lib/system/run.ts";
import { labels } from "../../support/cluster.ts";
import { stateOf, types } from "../../support/mocks.ts";

vi.mock(import("../../../../cli/backend/runPulumi.ts"), async (original) => ({
  ...(await original()),
  runPulumi: vi.fn(),
}));
vi.mock("../../../../cli/setup/toolchain.ts", () => {
  const tools = () => Promise.resolve({ env: { PULUMI_BACKEND_URL: "s3://states" } });
  return { pulumiTools: tools, pulumiToolsFirst: tools };
});
vi.mock(import("../../../../lib/docker/unsupported.ts"));
vi.mock(import("../../../../cli/setup/main.ts"), () => ({
  main: (work) => work().then(() => undefined),
}));

const { argv } = process;

afterEach(() => {
  process.argv = argv;
  vi.unstubAllEnvs();
});

/** Runs a command on a state. Returns its error, or else `has worked`. */
async function outcome(
  line: CommandLine,
  resources: readonly RecordedResource[],
  hasPassphrase = true,
) {
  vi.stubEnv(commandStackVariable, undefined);
  vi.mocked(runPulumi).mockImplementation((args) =>
    args.includes("--show-secrets") && !hasPassphrase
      ? run("sh", ["-c", "echo incorrect passphrase >&2; exit 1"])
      : Promise.resolve(JSON.stringify({ deployment: { resources } })),
  );
  process.argv = [
    "node",
    "script",
    "--stack",
    "test",
    ...(line.positionals ?? []).filter((name) => !name.startsWith("[")),
  ];
  return await command(line, () => Promise.resolve(0)).then(
    () => "has worked",
    (error: unknown) => (error as Error).message,
  );
}

const [record, network, seed] = stateOf([
  [ownershipType, "lease", { projectId: "another" }],
  [types.network, "network", { labels: labelList(labels) }],
  [types.container, "seed", {}],
]) as [RecordedResource, RecordedResource, RecordedResource];
const { start, preview, stop } = deployCommands;
const { rollback, backup, restore } = appCommands;
const { status, drift } = inspectCommands;

test.each([start, preview, stop, rollback, backup, restore, status, drift])(
  "$name refuses the stack of another project, also without its passphrase",
  async (line) => {
    for (const hasPassphrase of [true, false])
      expect(await outcome(line, [record, network], hasPassphrase)).toMatch(
        /^Another project .*yaml\.$/,
      );
  },
);

const dependent = { ...seed, dependencies: [network.urn] };

test.each([start, preview, stop, rollback, status, drift])(
  "$name names the repair of an invalid state",
  async (line) => {
    expect(await outcome(line, [network, dependent])).toBe("has worked");
    expect(await outcome(line, [dependent])).toBe(
      "The state of stack test is invalid: seed refers to network, which is missing or out of order. Run " +
        "`npm run pulumi -- state repair --yes --stack test`, and then this command again.",
    );
  },
);

test.each([
  ["a dependency that comes later", [dependent, network]],
  ["a missing parent", [{ ...seed, parent: network.urn }]],
  ["a missing resource that another is deleted with", [{ ...seed, deletedWith: network.urn }]],
])("%s makes a state invalid, which does not prevent a backup", async (_, resources) => {
  expect(await outcome(stop, resources)).toContain("state repair");
  expect(await outcome(backup, resources)).toBe("has worked");
});
