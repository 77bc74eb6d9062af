import { testSavedPlans } from "../support/savedPlans.ts";

testSavedPlans("e2e-saved-plans", 18_670);
