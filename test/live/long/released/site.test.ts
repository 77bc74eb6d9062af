import { describe } from "vitest";
import { releasedWithMetrics, releasedWithTemplates } from "../../support/released.ts";
import { testSiteUpgrade } from "./siteUpgrade.ts";

describe("a site of 0.4.0", () => testSiteUpgrade(releasedWithTemplates));

describe("a site of 0.5.0", () => testSiteUpgrade(releasedWithMetrics));
