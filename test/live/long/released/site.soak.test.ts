import { describe } from "vitest";
import { releasedWithBackups } from "../../support/released.ts";
import { testSiteUpgrade } from "./siteUpgrade.ts";

describe("a site of 0.2.0", () =>
  testSiteUpgrade(releasedWithBackups, { replacesPortProxy: true }));
