// The first package with apps.
import { releasedWithApps } from "../../support/released.ts";
import { testProgramUpgrade } from "./programUpgrade.ts";

testProgramUpgrade(releasedWithApps, "released", 18_140);
