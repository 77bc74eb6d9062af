export interface ContainerLimits {
  /** MiB of memory, without swap. */
  readonly memory: number;
  /** The number of CPUs, which may be a fraction. */
  readonly cpus: number;
}

/** The period in microseconds in which a container may use {@link cpuQuota} of CPU time. */
export const cpuPeriod = 100_000;

/** Microseconds of CPU time per {@link cpuPeriod}. */
export function cpuQuota({ cpus }: Pick<ContainerLimits, "cpus">): number {
  return Math.round(cpus * cpuPeriod);
}
