/** A row of the table in docs/reference/performance.md. */
export interface ScaleRow {
  readonly what: string;
  /** Default: seconds. */
  readonly unit?: string;
}

/** What `scale.soak.test.ts` measures, by the first part of the keys in the recorded results. */
export const scaleRows = {
  up: { what: "`up` of 30 joiners, with the image built" },
  deploy: { what: "`docker stack deploy` of the services, all alive" },
  secondUp: { what: "second `up`" },
  preview30: { what: "preview of 30 joiners, without changes" },
  preview100: { what: "preview of 100 joiners, without changes" },
  from10To100: { what: "`up` from 10 to 100 joiners" },
  from100To10: { what: "`up` from 100 to 10 joiners, all others have left" },
  destroy: { what: "`destroy` of 30 joiners, with nothing left on any engine" },
  processor: { what: "one of 104 idle agents: CPU, as a share of one core", unit: "%" },
  sent: { what: "one of 104 idle agents: data sent per second", unit: "kB" },
  memory: { what: "one of 104 idle agents: memory", unit: "MiB" },
  half: { what: "time for a query to reach half of 104 members" },
  all: { what: "time for a query to reach all 104 members" },
} as const satisfies Readonly<Record<string, ScaleRow>>;

export type ScaleKey = keyof typeof scaleRows;
