// Each example of the transition test, many in one `up`. The soak takes them one by one, and disturbs them.
import { samplePlace } from "../transitions/baseStack.ts";
import { onOneEngine } from "../transitions/modes/clone.ts";
import { sweepTransitions } from "../transitions/sweep.ts";
import { testTransitions } from "../transitions/testTransitions.ts";

testTransitions("stack", sweepTransitions(samplePlace("stack")), onOneEngine());
