import { retry } from "../../../lib/system/poll.ts";

/**
 * Repeats a query that every member has to answer, such as `serf keys -list`, if it fails. In a cluster of up to nine, each
 * agent passes a query on only four times, to random members, and no state sync repairs a miss. So with five or more members
 * a query now and then misses one, even without load or packet loss.
 */
export function askEveryMember<Result>(query: () => Promise<Result>): Promise<Result> {
  return retry(query, { isTransient: () => true, attempts: 3, interval: 2000 });
}
