/** How an agent stops, and how long that may take. */

/** Whether an agent leaves the cluster before it stops. */
export type StopMode = "leave" | "kill";

/**
 * How long a leaving agent waits for each of its two broadcasts: the intent to leave, then the leave itself. The agent
 * exits after 3 s regardless, and by default would wait up to 5 s for the first broadcast alone: when many agents leave
 * at once, the queue can lose the message whose confirmation the agent awaits (addItem and idGen in memberlist's
 * queue.go). Without the second broadcast, the other members only find out by probing.
 */
export const broadcastTimeout = "2s";

/** Milliseconds after which an agent has left; Serf itself takes up to 3 s. */
export const leaveTime = 3500;

/**
 * Seconds that an agent has to leave before it is killed: Serf's own time plus a margin for a busy host. Includes
 * `defaultStopTimeout` in docker/balancer/container.go, and `drainTime` in docker/member. A
 * workload has its `stopTimeout` in addition.
 */
export const stopGrace = 10;

/**
 * {@link stopGrace} for a Swarm task. Agents leave within seconds, but the provider fails to delete a service if one of
 * its containers on the manager still exists after this time, and dozens of containers stopping at once keep an engine
 * busy. Less than a minute, since a refresh compares the duration as a string.
 *
 * Source:
 * https://github.com/kreuzwerker/terraform-provider-docker/blob/master/internal/provider/resource_docker_service_funcs.go
 */
export const taskStopGrace = 50;
