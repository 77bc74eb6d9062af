import * as pulumi from "@pulumi/pulumi";
import { afterEach, expect, test, vi } from "vitest";
import { reconcile, restartAfterPowerLoss } from "../../../../components/planning/reconcile.ts";
import * as runMode from "../../../../components/runtime/runMode.ts";
import { readInventories } from "../../../../lib/docker/inventory.ts";
import { labelsOf } from "../../../../lib/naming/labels.ts";
import { namesOf } from "../../../../lib/naming/names.ts";
import * as stackAgent from "../../../../lib/serf/stackAgent.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";

vi.mock(import("../../../../components/runtime/runMode.ts"));
vi.mock(import("../../../../lib/serf/stackAgent.ts"));

afterEach(() => vi.restoreAllMocks());

const labels = labelsOf("serf", "test", "own");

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
    const info = vi.spyOn(pulumi.log, "info").mockResolvedValue(undefined);
    const layer = { reconcile: vi.fn() };
    const listed = { name: "a", host: "tcp://a.example:2375" };
    const engine = new FakeEngine(listed.name);
    const engines = [engine] as const;
    const stopped = { labels: { ...labels, "serf.role": "joiner" }, state: "exited" } as const;
    engine.addContainer("unrecorded", stopped);
    engine.addContainer("stranded", { ...stopped, error: "network not found" });
    const wanted = {
      owner: { labels, recorded: new Set(["stranded"]) },
      settings: { hostAgent: false, engines: [listed], groups: [] },
      engines,
      names: namesOf("serf", "test"),
      recorded: { resources: [] },
    };
    const found = {
      engines,
      inventory: await readInventories(engines, wanted.owner),
      services: [],
    };

    const after = await reconcile(
      { ...wanted, cluster: { mayHaveProcess: true } } as never,
      found,
      layer as never,
      { repair: restartAfterPowerLoss } as never,
    );

    expect(after.containers).toMatchObject([{ name: "stranded", isRunning: true }]);
    expect(info.mock.calls.map(([note]) => note)).toEqual(
      notes.map((note) => expect.stringContaining(note) as string),
    );
    for (const change of ["DELETE /containers/unrecorded?", "POST /containers/stranded/start"]) {
      expect(engine.changes.filter((request) => request.startsWith(change))).toHaveLength(changes);
    }
    expect(engine.changes.length > 0).toBe(!isReadOnly);
    expect(stackAgent.stopStackAgent).toHaveBeenCalledTimes(changes);
    expect(layer.reconcile).toHaveBeenCalledExactlyOnceWith(undefined, !isReadOnly);
  },
);
