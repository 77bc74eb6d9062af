// Transitions that have found bugs. The soak draws others.
import { onOneEngine } from "../../transitions/modes/clone.ts";
import { testTransitions } from "../../transitions/testTransitions.ts";
import { transitionNamed } from "../../transitions/transition.ts";

const names = [
  "events,forward,default,kill@write-4,revert",
  "events,forward,default,hotfix@joiner-1,revert",
  "workload.environment+events,forward,default,replace+@db-1,revert",
];

testTransitions("stack", names.map(transitionNamed), onOneEngine());
