/** The number of steps of a random walk, unless `SERF_WALK_STEPS` sets another. */
export function walkSteps(steps: number): number {
  return Number(process.env["SERF_WALK_STEPS"] ?? steps);
}
