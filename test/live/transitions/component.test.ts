import { asComponent } from "./modes/component.ts";
import { chosenTransitions, testTransitions } from "./testTransitions.ts";

testTransitions("component", chosenTransitions("component"), asComponent());
