import { describe, expect, test } from "vitest";
import type { ArchivedVolume } from "../../../../../../lib/cluster/data/backup/archive.ts";
import { withTargets } from "../../../../../../lib/cluster/data/backup/targets.ts";
import { labels } from "../../../../support/cluster.ts";

type Entries = Record<string, string>;

describe.each([true, false])("in a group that runs: %s", (isRunning) => {
  function restore(volumes: Entries, archived: readonly ArchivedVolume[]) {
    const mounts = Object.entries(volumes).map(
      ([key, path]) => [path, `serf-test-db-1-${key}`] as const,
    );
    const container = {
      labels: { ...labels, "serf.role": "app", "serf.group": "db" },
      volumes: Object.fromEntries(mounts),
    };
    const stack = { labels, groups: [{ name: "db", app: { volumes, sharedVolumes: {} } }] };
    const manifest = { format: 1, group: "db", volumes: archived } as const;
    const { part, unused } = withTargets(stack, isRunning ? [container] : [], manifest);
    return { filled: part.volumes.map(({ name, into = name }) => into), unused };
  }
  const data = { name: "db-1-data", path: "/data" };

  test("a volume that was renamed since gets the data of its folder", () => {
    expect(restore({ store: "/data" }, [data])).toEqual({ filled: ["db-1-store"], unused: [] });
    const ofImage = { name: "db-1-data", imageFolder: "/data/" };
    expect(restore({ store: "/data" }, [ofImage]).filled).toEqual(["db-1-store"]);
  });

  test("a volume that has moved to another folder gets its own data", () => {
    expect(restore({ data: "/db", cache: "/data" }, [data]).filled).toEqual(["db-1-data"]);
  });

  test("a volume that was unused at the time of the backup stays so", () => {
    const store = { name: "db-1-store", mountedAt: "/data" };
    expect(restore({ store: "/data" }, [data, store]).unused).toEqual(["db-1-data"]);
    expect(restore({ third: "/data" }, [data, store]).filled).toEqual(["db-1-data", "db-1-third"]);
  });

  test("an older backup with two volumes for the folder is refused", () => {
    const store = { name: "db-1-store", path: "/data" };
    expect(() => restore({ third: "/data" }, [data, store])).toThrow(
      /db-1-third is in db-1-data or db-1-store/,
    );
  });

  test("a file cannot name the volume that it fills", () => {
    expect(restore({ data: "/data" }, [{ ...data, into: "other-1-data" }]).filled).toEqual([
      "db-1-data",
    ]);
  });

  test("a volume for a folder that the group no longer keeps is unused", () => {
    expect(restore({ logs: "/logs" }, [data]).unused).toEqual(["db-1-data"]);
  });
});
