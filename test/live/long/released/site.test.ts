import { describe } from "vitest";
import {
  releasedWithDeclaredEvents,
  releasedWithMetrics,
  releasedWithResults,
  releasedWithTemplates,
} from "../../support/released.ts";
import { testSiteUpgrade } from "./siteUpgrade.ts";

describe("a site of 0.4.0", () => testSiteUpgrade(releasedWithTemplates));

describe("a site of 0.5.0", () => testSiteUpgrade(releasedWithMetrics));

describe("a site of 0.6.0", () => testSiteUpgrade(releasedWithResults));

describe("a site of 0.7.0", () =>
  testSiteUpgrade(releasedWithDeclaredEvents, { keepsProxy: true }));
