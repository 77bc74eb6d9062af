import { onOneEngine } from "./modes/clone.ts";
import { chosenTransitions, testTransitions } from "./testTransitions.ts";

testTransitions("stack", chosenTransitions("stack"), onOneEngine());
