import { upCommand } from "../../output/advice.ts";

/** For running members that have not answered. A stopped member has nothing to lose, so every `up` replaces it. */
export function adviceOnUnanswered(names: readonly string[]): string {
  return (
    "The Docker host may be overloaded, so try again later. To replace the members anyway, which interrupts their " +
    `workloads, run \`docker stop ${names.join(" ")}\` and then ${upCommand()}.`
  );
}
