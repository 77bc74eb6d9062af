/** The names, images and ports of what `npm run bench:apps` starts. */

/** The versions of the web server that all contenders run. The last one exits immediately. */
export const versions = ["first", "second", "broken"] as const;

export type Version = (typeof versions)[number];

export const webImage = (version: Version) => `serf-benchmark-web:${version}`;

/** The port of the web server in its container. */
export const webPort = 8000;

/** The loopback port on which each contender's balancer listens. */
export const balancerPort = 18950;

/** The port on loopback of the HAProxy that the contenders' throughput is compared with. */
export const plainPort = 18951;

/** The prefix of all names on the engine, except of this project's. */
export const prefix = "serf-bench-apps";
