import { expect, test } from "vitest";
import { labelList } from "../../../../lib/naming/labels.ts";
import { containerType, imageType, serfImageType } from "../../../../lib/naming/resourceTypes.ts";
import { abandonedDataWarnings, unusedDataNote } from "../../../../lib/review/data.ts";
import { memberSummary } from "../../../../lib/review/verdict.ts";
import { upgradeNotes, workloadSummary } from "../../../../lib/review/workloads.ts";
import { configFolder } from "../../../../lib/serf/config.ts";
import { imageLayout } from "../../../../lib/serf/image.ts";
import { withGraph } from "./graph.ts";
import { textReview } from "../../../../lib/review/markdown.ts";
import { type Config, deployed, previewOf } from "../../support/review.ts";

function member(op: string, group: string, inputs: object = {}, name = group) {
  const labels = labelList({
    "serf.role": "joiner",
    "serf.group": group,
    "serf.workload": "nginx",
  });
  return {
    op,
    urn: `urn:pulumi:dev::serf::${containerType}::${name}`,
    oldState: { type: containerType, inputs: { labels, ...inputs } },
  };
}

test("a review warns if all of a workload is down at once, and names its ports", () => {
  const steps = [
    member("replace", "web", {}, "web-1"),
    member("replace", "web", {}, "web-2"),
    member("replace", "lb", { ports: [{ external: 8080 }] }),
  ];
  const [web, lb] = [
    /workload of web restarts in 2 of 2/,
    /workload of lb .* down meanwhile.* 8080/,
  ].map((text) => expect.stringMatching(text) as unknown);
  const all = [{ name: "web-1" }, { name: "web-2" }, { name: "lb" }];
  expect(workloadSummary(steps, [all])).toEqual({ warnings: [web, lb], notes: [] });
  expect(
    workloadSummary(
      steps,
      all.map((one) => [one]),
    ),
  ).toEqual({ warnings: [lb], notes: [web] });
  expect(workloadSummary([member("same", "web"), member("delete", "web")], [])).toEqual({
    warnings: [],
    notes: [expect.stringContaining("shrinks from 2 members to 1")],
  });
});

test.each([
  ["10.0.0.3", "its group's DNS name"],
  ["10.0.0.4", "another network or address"],
])("a member at 10.0.0.3 that gets an alias at %s is replaced for %s", (ipv4Address, reason) => {
  const inNetwork = (place: object) =>
    member("replace", "web", { networksAdvanced: [{ name: "serf-dev", ...place }] });
  const step = {
    ...inNetwork({ ipv4Address: "10.0.0.3" }),
    newState: inNetwork({ ipv4Address, aliases: ["web"] }).oldState,
    detailedDiff: { networksAdvanced: {} },
  };
  expect(memberSummary({ steps: [step] }).table[1]!.at(-1)).toBe(reason);
});

test("a review says which data of a workload is kept, and which is left behind", () => {
  const withVolumes = (op: string, ...names: string[]) =>
    member(op, "db", {
      volumes: [
        { containerPath: configFolder, volumeName: "config" },
        ...names.map((volumeName) => ({ containerPath: `/${volumeName}`, volumeName })),
      ],
    });
  const replacedBy = (...names: string[]) => ({
    ...withVolumes("replace", "data", "logs"),
    newState: withVolumes("", ...names).oldState,
  });
  expect(
    workloadSummary([replacedBy("data", "logs"), withVolumes("delete", "old")], []).notes,
  ).toEqual([
    "The workload of db shrinks from 2 members to 1 if all else succeeds. Each that leaves loses its files there, except those in its volumes.",
    "The data of db stays on the engine, in old.",
    "The workload of db restarts in 1 of 2 members, and loses its files there, except those in its volumes.",
  ]);
  const facts = [{ kind: "emptied", group: "db" } as const];
  expect(memberSummary({ steps: [replacedBy("data", "logs")], facts }).warnings).toEqual([
    expect.stringContaining("except those in volumes that still exist"),
  ]);
  // One member is replaced at a time.
  const both = [1, 2].map((index) => ({
    ...replacedBy("data"),
    urn: `${replacedBy().urn}-${index}`,
  }));
  const { warnings, table } = memberSummary(withGraph({ steps: both }, undefined, ["db"]));
  expect(warnings).toEqual([]);
  expect(table.map(([, , when]) => when)).toEqual(["when", "step 1", "step 2"]);
  expect(abandonedDataWarnings(replacedBy("data", "logs"))).toEqual([]);
  expect(abandonedDataWarnings(replacedBy("data"))).toEqual([
    "The workload of db starts without its data in /logs, which stays in the volume logs.",
  ]);
  expect(unusedDataNote("db", [withVolumes("delete", "data")], [replacedBy("data")])).toEqual([]);
});

test("the upgrade is announced only when an image of an earlier version is replaced", () => {
  const notes = (outputs: Record<string, unknown>, op: string) =>
    upgradeNotes([
      {
        op: "same",
        urn: `urn:pulumi:dev::serf::${serfImageType}::image`,
        oldState: { type: serfImageType, outputs },
      },
      { op, urn: `urn:pulumi:dev::serf::${serfImageType}$${imageType}::image` },
    ]);
  expect(notes({ ref: "a" }, "replace")).toEqual([
    expect.stringContaining("replaces every member once"),
  ]);
  expect(notes({ ref: "a", layout: 2 }, "replace")).toHaveLength(1);
  expect(notes({ ref: "a", layout: imageLayout }, "replace")).toEqual([]);
  expect(notes({ ref: "a" }, "same")).toEqual([]);
});

test("a review says in which members a preStopCommand runs", async () => {
  const config = (count: number, image: string) => ({
    groups: { db: { count, workload: { image, preStopCommand: ["hand-over"] } } },
  });
  const before = await deployed(config(3, "db:1"));
  const reviewOf = async (wanted: Config) =>
    textReview(await previewOf(before, wanted), { stack: "test" });
  const sentence = "groups.db.workload.preStopCommand runs in each ready member before it stops: ";
  expect(await reviewOf(config(2, "db:1"))).toContain(`${sentence}serf-test-db-3.`);
  expect(await reviewOf(config(3, "db:2"))).toContain(`${sentence}serf-test-db-1, serf-test-db-2,`);
  expect(await reviewOf(config(4, "db:1"))).not.toContain(sentence);
});
