/** The number of steps of a random walk: `SERF_WALK_STEPS` if set, else its full length in the soak, else a short one. */
export function walkSteps(short: number, full: number): number {
  return Number(process.env["SERF_WALK_STEPS"] ?? (process.env["SERF_SOAK"] ? full : short));
}
