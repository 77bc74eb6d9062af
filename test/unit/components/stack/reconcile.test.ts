import * as pulumi from "@pulumi/pulumi";
import { afterEach, expect, test, vi } from "vitest";
import { reconcile, restartAfterPowerLoss } from "../../../../components/stack/reconcile.ts";
import * as runMode from "../../../../components/stack/runMode.ts";
import * as lifecycle from "../../../../lib/cluster/containers/lifecycle.ts";
import * as leftovers from "../../../../lib/cluster/observe/leftovers.ts";
import { listedEngine } from "../../../../lib/docker/storedEngines.ts";
import { labelsOf } from "../../../../lib/naming/labels.ts";
import { namesOf } from "../../../../lib/naming/names.ts";
import * as stackAgent from "../../../../lib/serf/stackAgent.ts";
import { onlyEngine } from "../../support/engines.ts";
import { emptyInventory } from "../../support/inventory.ts";

vi.mock(import("../../../../components/stack/runMode.ts"));
vi.mock(import("../../../../lib/cluster/containers/lifecycle.ts"));
vi.mock(import("../../../../lib/serf/stackAgent.ts"));
vi.mock(import("../../../../lib/cluster/observe/leftovers.ts"), async (original) => ({
  ...(await original()),
  removeObjects: vi.fn(),
}));

afterEach(() => vi.restoreAllMocks());

const labels = labelsOf("serf", "test", "own");
const container = (name: string) => ({
  id: name,
  name,
  isRunning: false,
  labels,
  published: [],
  engine: onlyEngine,
});
const [unrecorded, unstarted] = [container("unrecorded"), container("stranded")];

test.each([
  {
    isReadOnly: true,
    changes: 0,
    notes: ["The next `up` removes container unrecorded", "stranded. The next `up` does."],
  },
  {
    isReadOnly: false,
    changes: 1,
    notes: ["Removing container unrecorded", "stranded. Doing that now."],
  },
])(
  "a run that is read-only: $isReadOnly, lists each repair and does it $changes times",
  async ({ isReadOnly, changes, notes }) => {
    vi.clearAllMocks();
    vi.mocked(runMode.isReadOnlyRun).mockReturnValue(isReadOnly);
    vi.mocked(lifecycle.findUnstarted).mockResolvedValue([unstarted]);
    vi.mocked(lifecycle.retryUnstarted).mockResolvedValue([unstarted]);
    const info = vi.spyOn(pulumi.log, "info").mockResolvedValue(undefined);
    const layer = { reconcile: vi.fn() };
    const listed = { name: "a", host: "tcp://a.example:2375" };
    const engines = [listedEngine(listed)] as const;
    const wanted = {
      owner: { labels, recorded: new Set(["stranded"]) },
      settings: { hostAgent: false, engines: [listed] },
      engines,
      names: namesOf("serf", "test"),
      recorded: {},
    };
    const found = {
      engines,
      inventory: { ...emptyInventory, containers: [unrecorded, unstarted] },
      services: [],
    };

    const after = await reconcile(
      { mayHaveProcess: true } as never,
      wanted as never,
      found,
      layer as never,
      { repair: restartAfterPowerLoss } as never,
    );

    expect(after.containers).toMatchObject([{ name: "stranded", isRunning: true }]);
    expect(info.mock.calls.map(([note]) => note)).toEqual(
      notes.map((note) => expect.stringContaining(note) as string),
    );
    for (const change of [
      leftovers.removeObjects,
      lifecycle.retryUnstarted,
      stackAgent.stopStackAgent,
    ]) {
      expect(change).toHaveBeenCalledTimes(changes);
    }
    expect(layer.reconcile).toHaveBeenCalledExactlyOnceWith(undefined, !isReadOnly);
  },
);
