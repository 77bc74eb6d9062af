/** Prints the listed engines, and the members on engines that were removed from the setting `engines`. */
import { checkRoster, type EngineRosterInput } from "../lib/cluster/containers/guests.ts";
import { answerInput, lastResult } from "../lib/host/program.ts";

await answerInput((input: EngineRosterInput) => checkRoster(input, lastResult([])));
