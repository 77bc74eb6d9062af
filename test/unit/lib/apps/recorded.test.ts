import { expect, test } from "vitest";
import { recordedApps, recordedInstance } from "../../../../lib/apps/recorded.ts";
import { stateResources } from "../../../../lib/cluster/state/resources.ts";
import { pullTriggers, recordedImage } from "../../../../lib/docker/images/tags.ts";
import { commandType } from "../../../../lib/naming/resourceTypes.ts";
import { isUnchangedLegacy } from "../../../../lib/migrations/earlyInstances.ts";
import { urnOf } from "../../support/urns.ts";

const outputs = {
  id: "c794",
  image: "sha256:6ce2",
  start: true,
  labels: [
    { label: "serf.spec", value: "747c" },
    { label: "serf.generation", value: "2" },
  ],
  networksAdvanced: [{ aliases: ["80.web-1.internal", "web-1.internal", "web"] }],
  uploads: [{ file: "/run/secrets/token", content: "one" }],
  volumes: [{ containerPath: "/data", volumeName: "serf-dev-web-1-data" }],
};
const declared = {
  image: "sha256:6ce2",
  labels: new Map([
    ["serf.generation", "2"],
    ["serf.spec", "747c"],
  ]),
  aliases: ["web-1.internal", "80.web-1.internal", "web"],
  files: new Map([["/run/secrets/token", "one"]]),
};

test("a container that Pulumi started keeps running as long as it is unchanged", () => {
  expect(isUnchangedLegacy(recordedInstance(outputs), declared)).toBe(true);
});

test.each([
  ["another image", { image: "sha256:ffff" }],
  ["other settings", { labels: new Map([["serf.spec", "0000"]]) }],
  ["another port", { aliases: ["web-1.internal", "81.web-1.internal", "web"] }],
  ["another secret", { files: new Map([["/run/secrets/token", "two"]]) }],
])("it is replaced for %s", (_, change) => {
  expect(isUnchangedLegacy(recordedInstance(outputs), { ...declared, ...change })).toBe(false);
});

test("one that a release has started is declared as such", () => {
  expect(isUnchangedLegacy(recordedInstance({ ...outputs, start: false }), declared)).toBe(false);
  expect(isUnchangedLegacy(undefined, declared)).toBe(false);
});

test("the volumes of a container are known by their folders", () => {
  expect(recordedInstance(outputs).volumes).toEqual([
    { path: "/data", name: "serf-dev-web-1-data" },
  ]);
});

test("Pulumi looks an image up again when its tag points to another image", () => {
  const pulled = recordedImage({ imageId: "sha256:01", repoDigest: "nginx@sha256:aa" });
  const named = (id: string, isPulled = false) => ({ id, isPulled });
  for (const same of [undefined, named("sha256:aa"), named("sha256:01")]) {
    expect(pullTriggers(pulled, same)).toEqual([]);
  }
  expect(pullTriggers(pulled, named("sha256:bb"))).toEqual(["sha256:bb"]);
  expect(pullTriggers(pulled, named("sha256:bb", true))).toEqual(["sha256:bb", "pulled"]);
  const again = recordedImage({ imageId: "sha256:02", pullTriggers: ["sha256:bb"] });
  expect(pullTriggers(again, named("sha256:02"))).toEqual(["sha256:bb"]);
});

test("what is encrypted in a state is not read", () => {
  const urn = "urn:pulumi:dev::serf::docker:index/container:Container::web-1-app";
  const secret = {
    "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270",
    ciphertext: "x",
  };
  const outputs = { id: "1", labels: [{ label: "serf.member", value: "web-1" }], uploads: secret };
  const { apps } = recordedApps(
    stateResources([{ urn, type: "docker:index/container:Container", outputs }]),
  );
  expect(apps.get("web-1")).toMatchObject({ container: "1", files: new Map() });
});

test("of several releases, the newest counts for the record and for each member", () => {
  const release = (name: string, serial: number, containers: Record<string, string>) => {
    const instances = Object.entries(containers).map(([member, container]) => ({
      member,
      container,
    }));
    const stdin = JSON.stringify({ apps: [{ instances }] });
    const stdout = JSON.stringify({ serial, versions: [] });
    return {
      urn: urnOf(commandType, name),
      type: commandType,
      outputs: { stdin, stdout },
    };
  };
  const { releaseRecord, releasedContainers } = recordedApps(
    stateResources([
      release("release.after.api", 3, { "web-1": "new" }),
      release("release", 2, { "web-1": "old", "db-1": "db" }),
    ]),
  );
  expect(releaseRecord.serial).toBe(3);
  expect(Object.fromEntries(releasedContainers)).toEqual({ "web-1": "new", "db-1": "db" });
});
