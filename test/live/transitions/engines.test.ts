import { describeUnless } from "../support/describeUnless.ts";
import { whyHostsUnavailable } from "../support/hosts/site.ts";
import { onSwarm } from "./modes/clone.ts";
import { chosenTransitions, testTransitions } from "./testTransitions.ts";

describeUnless(whyHostsUnavailable(), "on two simulated hosts", () => {
  testTransitions("engines", chosenTransitions("engines"), onSwarm("engines"));
});
