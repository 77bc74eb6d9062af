/** Creates a member's own volumes, and stops the containers that hold its ports. */
import { prepareMember } from "../lib/cluster/containers/preparation.ts";
import { withClientEngine } from "../lib/docker/engine.ts";
import { runWithStdinInput } from "../lib/host/program.ts";

await runWithStdinInput(withClientEngine(prepareMember));
