import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { idle, serve } from "../../long/apps/scripted.ts";
import { temporaryFolder } from "../../support/stack.ts";
import { group, ReleaseBed } from "./bed.ts";

// What a failed release does to data, and what it says about that. The tests run in order.

const bed = new ReleaseBed("e2e-release-data", "172.31.182", 19_404);
const { balancer } = bed;
const folder = temporaryFolder();
const stillServing = "is still serving";

describe.each([
  ["volumes", "cache"],
  ["sharedVolumes", "common"],
])("files in a folder of %s", (setting, name) => {
  const script = `VERSION=$(cat /data/conf.d/*); [ "$VERSION" = "\${VERSION#*typo}" ] || exit 1; ${serve(8000)}`;
  function withFiles(contents: Readonly<Record<string, string>>) {
    const files = Object.entries(contents).map(([file, text]) => {
      writeFileSync(join(folder, file), text);
      return [`/data/conf.d/${file}`, join(folder, file)] as const;
    });
    const app = { port: 8000, [setting]: { data: `/data/` }, files: Object.fromEntries(files) };
    return { [name]: group(script, app, 2) };
  }

  test("change with the version, and a rollback restores them", async () => {
    await bed.release(withFiles({ main: "one" }));
    for (const files of [{ main: "typo" }, { main: "two", extra: "typo" }]) {
      expect(await bed.refuse(withFiles(files))).toContain(stillServing);
      await docker(["restart", ...(await bed.running(name))], 60_000);
      await expect.poll(() => bed.get(`${name}:8000`), { timeout: 15_000 }).toBe("one");
      expect(await bed.exec(name, "ls /data/conf.d")).toBe("main");
    }
    await bed.release(withFiles({ main: "three" }));
    expect(await bed.get(`${name}:8000`)).toBe("three");
  });
});

describe("a database that upgrades its data", () => {
  /** No version starts on the data of a later one. */
  const script = `[ "$(cat /db/format || echo 0)" -le "$VERSION" ] || { echo "the data is newer"; exit 1; }
echo "$VERSION" > /db/format; [ "$VERSION" != 3 ] || exit 2; ${serve(8000)}`;
  const db = (VERSION: string) =>
    group(script, {
      port: 8000,
      internal: true,
      volumes: { data: "/db" },
      environment: { VERSION },
    });
  const web = (VERSION: string) =>
    group(serve(8000), { port: 8000, check: "/", environment: { VERSION } });

  test("keeps its new version when another app fails", async () => {
    await bed.release({ db: db("1"), web: web("1") }, { balancer });
    const broken = group(idle, { port: 8000, check: "/", after: ["db"] });
    expect(await bed.refuse({ db: db("2"), web: broken }, { balancer })).toMatch(
      /web-1 does not answer[^]*db stays at its new version[^]*of the other apps is still/,
    );
    expect([await bed.get("db:8000"), await bed.get("web:8000")]).toEqual(["2", "1"]);
    await bed.release({ db: db("2"), web: web("2") }, { balancer });
  });

  test("is reported as down if its previous version cannot start again", async () => {
    const output = await bed.refuse({ db: db("3"), web: web("2") }, { balancer });
    expect(output).toMatch(
      /rolled back, but these are down:\s+groups\.db\.app: [^]*the data is newer/,
    );
    expect(output).not.toContain(stillServing);
    await bed.release({ db: db("4"), web: web("2") }, { balancer });
    expect(await bed.get("db:8000")).toBe("4");
  });
});

test("an app that begins to stop first gets the balancer's requests although its releases fail", async () => {
  const app = { port: 8000, check: "/", sharedVolumes: { pages: "/pages" } };
  const wiki = (VERSION: string, stopFirst: boolean) =>
    group(serve(8000), { ...app, stopFirst, environment: { VERSION } });
  const broken = group(idle, { port: 8000, internal: true, after: ["wiki"] });
  await bed.release({ wiki: wiki("1", false) }, { balancer });
  for (const version of ["2", "3"]) {
    const output = await bed.refuse({ wiki: wiki(version, true), broken }, { balancer });
    expect(output).toContain("wiki stays at its new version");
    expect(output).not.toContain("these are down");
    expect(await bed.page()).toBe(version);
  }
});
