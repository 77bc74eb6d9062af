// A transition that has found bugs. The soak draws others.
import { asComponent } from "../../transitions/modes/component.ts";
import { testTransitions } from "../../transitions/testTransitions.ts";
import { transitionNamed } from "../../transitions/transition.ts";

const name = "groups/without-db+events,forward,default,none,revert";

testTransitions("component", [transitionNamed(name)], asComponent());
