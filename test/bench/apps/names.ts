/** The names, images and ports of what `npm run bench:apps` starts. */

/** The apps behind the balancer. Visitors use `web`; `other` serves the path `/other`. */
export const appNames = ["web", "other"] as const;

export type AppName = (typeof appNames)[number];

/** `first` and `second` are the server in `server/`, `broken` exits at once, and `example` is `examples/web`. */
export const versions = ["first", "second", "broken", "example"] as const;

export type Version = (typeof versions)[number];

export const webImage = (version: Version) => `serf-benchmark-web:${version}`;

/** The port of the web server in its container. */
export const webPort = 8000;

/** The path of the health check. Every version answers it. */
export const checkPath = "/index.html";

/** The loopback port on which each contender's balancer listens. */
export const balancerPort = 18950;

/** The loopback port of the plain HAProxy that the contenders' throughput is compared with. */
export const plainPort = 18951;

/** The prefix of the names of the other tools' Docker objects. */
export const prefix = "serf-bench-apps";
