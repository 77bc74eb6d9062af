import { beforeEach, expect, test, vi } from "vitest";
import { runDestroy } from "../../../../cli/pulumi/destroy.ts";
import { pulumi } from "../../../../cli/pulumi/run.ts";
import { noState, readState } from "../../../../cli/stack/state.ts";
import { labelList } from "../../../../lib/naming/labels.ts";
import { ownershipType, type RecordedResource } from "../../../../lib/naming/resourceTypes.ts";
import { labels } from "../../support/cluster.ts";
import { stateOf, types } from "../../support/mocks.ts";

vi.mock(import("../../../../cli/pulumi/run.ts"));
vi.mock(import("../../../../cli/stack/state.ts"), async (original) => ({
  ...(await original()),
  readState: vi.fn(),
}));

beforeEach(() => {
  vi.resetAllMocks();
  vi.mocked(pulumi).mockResolvedValue(0);
});

const all = stateOf([
  [types.provider, "default-engine", {}],
  [types.network, "network", { labels: labelList(labels) }],
  [types.container, "seed", {}],
]);

/** Runs a command after which Pulumi exits with 0, and the state has these resources. */
function run(command: string, resources: readonly RecordedResource[], env = {}) {
  vi.mocked(readState).mockResolvedValue({ resources, exists: true });
  return runDestroy(command.split(" "), env);
}

test.each(["destroy --yes", "down -s prod", "destroy -t **::joiner-1 --target **::seed"])(
  "`%s` fails if Pulumi has skipped resources",
  async (command) => {
    await expect(run(command, all)).rejects.toThrow("Pulumi ended before it had removed all");
    expect(await run(command, [])).toBe(0);
  },
);

test.each([
  "-t **::joiner-1",
  "--exclude **::seed",
  "-x **::seed",
  "--exclude-protected",
  "--preview-only",
])("`destroy %s` may leave resources", async (options) => {
  expect(await run(`destroy ${options}`, all)).toBe(0);
});

test("Pulumi's variables name targets too", async () => {
  expect(await run("destroy", all, { PULUMI_OPTION_TARGET: "**::a,**::b" })).toBe(0);
  expect(await run("destroy", all, { PULUMI_OPTION_PREVIEW_ONLY: "true" })).toBe(0);
});

test("a state that cannot be read afterwards is no proof", async () => {
  vi.mocked(readState)
    .mockResolvedValueOnce({ resources: all, exists: true })
    .mockResolvedValue({ ...noState, stateError: "It cannot be read." });
  await expect(runDestroy(["destroy"], {})).rejects.toThrow("It cannot be read.");
});

test("another project's stack is not destroyed", async () => {
  const record = stateOf([[ownershipType, "lease", { projectId: "another" }]]);
  await expect(run("destroy --yes", [...record, ...all])).rejects.toThrow("Another project");
  expect(pulumi).not.toHaveBeenCalled();
});
