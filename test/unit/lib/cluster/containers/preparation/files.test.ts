import { expect, test, vi } from "vitest";
import { prepareMember } from "../../../../../../lib/cluster/containers/preparation.ts";
import { labels } from "../../../../support/cluster.ts";
import { FakeEngine } from "../../../../support/fakeEngine.ts";

// As if a volume had an obsolete file. `live/long/workloads/files.test.ts` has real ones.
vi.mock(import("../../../../../../lib/cluster/files/volumeFiles.ts"), () => ({
  prepareVolumeFiles: (_engine, _files, { stopPrevious }) => stopPrevious!(),
}));

test.for([
  ["new", true],
  ["running", false],
] as const)(
  "for the files of the %s spec, the member is stopped: %s",
  async ([spec, isStopped]) => {
    const engine = new FakeEngine();
    engine.addContainer("web-1", { labels: { ...labels, "serf.spec": "running" } });
    const images = { image: "web", toolImage: "serf" };
    const files = { ...images, member: "web-1", spec, group: "web", volumes: {}, digests: {} };
    const input = { labels, volumes: [], volumeLabels: {}, displaces: [], generation: "1", files };
    const asked: string[] = [];
    const beforeStop = (name: string) => {
      asked.push(`${name} ${engine.containers[0]!.state}`);
      return Promise.resolve();
    };
    await prepareMember(engine, input, (_, work) => work(), beforeStop);
    expect(asked).toEqual(isStopped ? ["web-1 running"] : []);
    expect(engine.requests.some((request) => request.includes("/stop"))).toBe(isStopped);
  },
);
