// The package of 0.8.0, whose states do not record what their resources are.
import { releasedWithEventRollouts } from "../../support/released.ts";
import { testProgramUpgrade } from "./programUpgrade.ts";

testProgramUpgrade(releasedWithEventRollouts, "upgraded", 18_148);
