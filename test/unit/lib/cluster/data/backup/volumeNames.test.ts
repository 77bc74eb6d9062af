import { expect, test } from "vitest";
import {
  archivedName,
  nameOnEngine,
} from "../../../../../../lib/cluster/data/backup/volumeNames.ts";

test.each([
  ["", "shop-dev-db-1-data", "db-1-data"],
  ["", "shop-dev-db-0-uploads", "db-0-uploads"],
  ["My_App-", "shop-dev-My_App-db-1-data", "db-1-data"],
  ["My_App-", "shop-dev-My_App-db-10-data", "db-10-data"],
  ["My_App-", "shop-dev-db-0-uploads", "db-0-uploads"],
  // The cluster is named like the group.
  ["db-", "shop-dev-db-db-1-data", "db-1-data"],
  ["db-", "shop-dev-db-0-uploads", "db-0-uploads"],
])("with the resource prefix %j, %s is %s in a backup", (resourcePrefix, volume, archived) => {
  const prefixes = { prefix: "shop-dev", resourcePrefix };
  expect(archivedName(prefixes, "db", volume)).toBe(archived);
  expect(nameOnEngine(prefixes, "db", archived)).toBe(volume);
});
