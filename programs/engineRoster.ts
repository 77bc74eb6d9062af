/** Says which members are on engines that have been taken out of the setting `engines`, and which engines are listed. */
import { checkRoster, type EngineRosterInput } from "../lib/cluster/containers/guests.ts";
import { answerInput, lastResult } from "../lib/host/program.ts";

await answerInput((input: EngineRosterInput) => checkRoster(input, lastResult([])));
