import { expect, test } from "vitest";
import { recordedData } from "../../../../lib/cluster/containers/volumes.ts";
import { listContainers } from "../../../../lib/docker/inventory.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";

test("the engine and the state agree that data is what a container can write and what lasts", async () => {
  const engine = new FakeEngine();
  const volumes = { "/own": "serf-dev-db-1-own", "/all": "serf-dev-web-0-all", "/tmp": "scratch" };
  const hostFolders = { "/host": "/srv", "/media": "/mnt:ro", "/run/db.sock": "/run/db.sock" };
  engine.addContainer("db", { volumes, hostFolders });
  const recorded = {
    volumes: Object.entries(volumes).map(([containerPath, volumeName]) => ({
      containerPath,
      volumeName,
    })),
    mounts: Object.entries(hostFolders).map(([target, value]) => {
      const [source, mode] = value.split(":");
      return { type: "bind", source, target, readOnly: mode === "ro" };
    }),
  };
  const data = [
    { path: "/own", name: "serf-dev-db-1-own" },
    { path: "/all", name: "serf-dev-web-0-all" },
    { path: "/host", name: "/srv" },
  ];
  expect((await listContainers(engine, {}))[0]!.data).toEqual(data);
  expect(recordedData(recorded)).toEqual(data);
});
