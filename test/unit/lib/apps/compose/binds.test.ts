import { chmodSync, chownSync, symlinkSync } from "node:fs";
import { resolve } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { isWithin } from "../../../../../lib/system/localFiles.ts";
import { randomNumbers } from "../../../../support/random.ts";
import { bind, built, convert, enterEmptyFolder, image, volume, write } from "./converted.ts";

beforeEach(enterEmptyFolder);

/** Where an app has a mount: on the host, in a volume, or frozen in a copy or the image. */
function storeOf(group: string, app: Record<string, unknown>, target: string): string {
  const { hostFolders = {}, volumes, sharedVolumes } = app as Record<string, object | undefined>;
  if (target in hostFolders) return "host";
  const [key] =
    Object.entries({ ...volumes, ...sharedVolumes }).find(([, path]) => path === target) ?? [];
  if (key === undefined) return "frozen";
  return key.includes("/") ? key : `${group}/${key}`;
}

test("whoever mounts a part of what is written sees the writes, and a volume is announced", () => {
  const random = randomNumbers(106);
  const pick = (items: readonly string[]) => items[Math.floor(random() * items.length)]!;
  const stores = new Set<string>();
  const source = built();
  for (let round = 0; round < 150; round++) {
    const folders = ["a", "a/b", "a/b/c", "a/d", "ab"].map((folder) => `${round}/${folder}`);
    const files = folders
      .filter(() => random() < 0.6)
      .map((folder) => write(`${folder}/${pick(["x.py", "x.pem", "x.png", "x.db"])}`));
    const mounts = ["one", "two", "three"].map((group) => {
      const path = pick([...folders, ...files.filter((file) => file.endsWith(".db"))]);
      const target = pick([`/app/${path}`, "/etc/nginx/conf.d", "/usr/share/nginx/html", "/data"]);
      return { group, ...bind(path, target, random() < 0.6) };
    });
    const services = mounts.map(
      ({ group, ...mount }) =>
        [group, { ...(random() < 0.5 ? source : { image }), volumes: [mount] }] as const,
    );
    const { apps, decisions } = convert(Object.fromEntries(services));
    const scene = JSON.stringify({ mounts, apps });
    for (const writer of mounts.filter(({ read_only: isReadOnly }) => !isReadOnly)) {
      const store = storeOf(writer.group, apps[writer.group]!, writer.target);
      stores.add(store.replace(/.*\/.*/, "volume"));
      for (const { group, source, target } of mounts) {
        if (!isWithin(source!, writer.source!) && !isWithin(writer.source!, source!)) continue;
        expect(storeOf(group, apps[group]!, target), scene).toBe(store);
      }
      if (store === "host") continue;
      expect(decisions, scene).toContain(
        `.${writer.source!.slice(resolve().length)} becomes a volume`,
      );
      expect(decisions, scene).toContain(`"${writer.target}": "${writer.source!}"`);
    }
  }
  expect(stores).toEqual(new Set(["host", "volume"]));
});

test("a link to a written folder is the same data", () => {
  write("data/uploads/a.png");
  symlinkSync("data/uploads", "public");
  const { apps, decisions } = convert({
    app: { image, volumes: [bind("data", "/data")] },
    web: { image, volumes: [bind("public", "/srv", true)] },
  });
  expect(apps).toEqual({
    app: { image, hostFolders: { "/data": resolve("data") }, stopFirst: true },
    web: { image, hostFolders: { "/srv": `${resolve("public")}:ro` } },
  });
  expect(decisions).toContain("it and ./data are one piece of data");
});

test("a config or a secret in a written folder needs a decision", () => {
  const sources = { a: { file: write("certs/site.pem", "key") } };
  const web = { image, configs: [{ source: "a" }], secrets: [{ source: "a" }] };
  const decisionsWith = (isReadOnly: boolean) =>
    convert(
      { web, renew: { image, volumes: [bind("certs", "/certs", isReadOnly)] } },
      { configs: sources, secrets: sources },
    ).decisions;
  expect(decisionsWith(true)).toBe("");
  expect(decisionsWith(false).match(/site\.pem is copied, although/g)).toHaveLength(2);
});

test.each([
  [false, true],
  [true, false],
])("a mounted project (read-only: %s) names the folders that it has shared", (outer, inner) => {
  write("media/a.png");
  const { decisions } = convert({
    app: { ...built(), volumes: [bind(".", "/app", outer)] },
    web: { image, volumes: [bind("media", "/srv", inner)] },
  });
  expect(decisions).toMatch(/\/app is left out.*no longer shares \.\/media/);
});

test.runIf(process.getuid?.() === 0).each([
  [0o600, 1000, 0, "hostFolders"],
  [0o640, 0, 1000, "hostFolders"],
  [0o744, 1000, 0, "hostFolders"],
  [0o600, 0, 1000, "files"],
  [0o664, 1000, 1000, "files"],
])("a folder with a file of mode %i, user %i and group %i is in %s", (mode, uid, gid, setting) => {
  chmodSync(write("conf/key"), mode);
  chownSync("conf/key", uid, gid);
  const { apps } = convert({ web: { image, volumes: [bind("conf", "/conf", true)] } });
  expect(Object.keys(apps["web"]!)).toEqual(["image", setting]);
});

test.for([
  ["./site.yml:/etc/site.yml:rw", "hostFolders"],
  ["${FILE:-./site.yml}:/etc/site.yml:z,rw", "hostFolders"],
  [{ target: "/etc/site.yml", read_only: false }, "hostFolders"],
  ["./site.yml:/etc/site.yml", "files"],
  ["./other.yml:/etc/other.yml:rw", "files"],
] as const)("a configuration file beside the mount %j is in %s", ([entry, setting]) => {
  const web = { image, volumes: [bind(write("site.yml"), "/etc/site.yml")] };
  const documents = [{ services: { web: { volumes: [entry] } } }];
  expect(convert({ web }, {}, { documents }).apps["web"]).toHaveProperty(setting);
});

test.for([
  ["/var/www/config.php", false, true],
  ["/var/www/config.php", true, false],
  ["/etc/site/config.php", false, false],
] as const)("a copy at %s (read-only: %s) needs a decision: %s", ([target, isReadOnly, asks]) => {
  const volumes = [bind(write("config.php"), target, isReadOnly), volume("data", "/data")];
  expect(convert({ web: { image, volumes } }).decisions.includes("Add :rw")).toBe(asks);
});

test.for([
  [true, false, "hostFolders"],
  [false, true, "hostFolders"],
  [true, true, "files"],
] as const)(
  "a folder (read-only: %s) that a profile's service mounts (read-only: %s) is in %s",
  ([own, other, setting]) => {
    write("certs/site.pem");
    const disabled = { certbot: { image, volumes: [bind("certs", "/certs", other)] } };
    const web = { image, volumes: [bind("certs", "/certs", own)] };
    expect(convert({ web }, {}, { disabled }).apps["web"]).toHaveProperty(setting);
  },
);

test("the copy of a folder says that new files need a deployment", () => {
  write("music/a.ogg");
  const { listed } = convert({ web: { image, volumes: [bind("music", "/music", true)] } });
  expect(listed).toContain("Changes on the host need a deployment");
});
