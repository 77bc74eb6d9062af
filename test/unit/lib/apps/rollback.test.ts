import { expect, test } from "vitest";
import { imagesOfJobs, previousImages } from "../../../../lib/apps/rollback.ts";
import { readGroups } from "../../../../lib/settings/readGroups.ts";
import { SettingsReader } from "../../../../lib/settings/values/reader.ts";

const image = (reference: string) => ({ name: reference, reference, isPulled: false });

const groups = readGroups(
  new SettingsReader({
    groups: {
      web: { count: 1, app: { build: ".", sharedVolumes: { uploads: "/uploads" } } },
      db: { count: 1, app: { image: "db:2" } },
      report: { count: 1, app: { build: ".", schedule: "@daily" } },
      dump: { count: 1, app: { image: "db:2", schedule: "@daily" } },
    },
  }),
  "groups",
);

test("an app goes back to its own last image, even if another app has changed since", () => {
  const versions = [
    { web: image("w2"), db: image("d2") },
    { web: image("w2"), db: image("d1") },
    { web: image("w1"), db: image("d1") },
  ];
  expect(previousImages(versions, ["web"])).toEqual({ web: image("w1") });
  expect(previousImages(versions, ["web", "db"])).toEqual({ db: image("d1") });
});

test("only the jobs with the source of a restored app go along", () => {
  expect(imagesOfJobs(groups, { web: image("w1") })).toEqual({ report: image("w1") });
  expect(imagesOfJobs(groups, { db: image("d1") })).toEqual({ dump: image("d1") });
});
