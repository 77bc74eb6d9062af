/** A tool, as `npm run setup` lists it. */
export interface Tool {
  readonly name: string;
  /** A function if the version is slow to determine. */
  readonly version: string | (() => Promise<string>);
  /** Where it came from, for example "official release". */
  readonly source: string;
}

export interface Part {
  readonly tools: readonly Tool[];
  readonly env?: Readonly<Record<string, string>>;
  /** Folders for the `PATH`. */
  readonly path?: readonly string[];
}

/** Finds a part quickly, or provides it if it is missing. */
export interface Provider {
  /** @returns undefined when the part is missing or cannot be used. */
  readonly find: () => Promise<Part | undefined>;
  /** A message for `SERF_INSTALL=no`: what is missing and how to get it. */
  readonly missing: () => string;
  /** @param signal aborts long-running work when another part cannot be provided. */
  readonly provide: (signal: AbortSignal) => Promise<Part>;
}
