/** The structure of a GitHub Actions workflow, limited to what this project uses. */

type Values = Readonly<Record<string, string | number | boolean>>;

export type Rights = Readonly<Record<string, string>>;

export interface Step {
  readonly name?: string;
  readonly id?: string;
  readonly if?: string;
  readonly uses?: string;
  readonly run?: string;
  readonly "working-directory"?: string;
  readonly with?: Values;
  readonly env?: Values;
  readonly "continue-on-error"?: boolean;
}

interface Concurrency {
  readonly group: string;
  readonly "cancel-in-progress"?: boolean;
  /** Default: `single`, so that only the newest waits. */
  readonly queue?: string;
}

export interface Job {
  readonly if?: string;
  readonly needs?: string | readonly string[];
  readonly uses?: string;
  readonly with?: Values;
  readonly secrets?: string;
  readonly "runs-on"?: string;
  readonly environment?: string | { readonly name: string; readonly deployment: boolean };
  readonly permissions?: Rights;
  readonly concurrency?: Concurrency;
  readonly "timeout-minutes"?: number;
  readonly strategy?: { readonly matrix: Readonly<Record<string, string | readonly string[]>> };
  readonly outputs?: Readonly<Record<string, string>>;
  readonly env?: Values;
  readonly steps?: readonly Step[];
}

export function environmentOf({ environment }: Job): string | undefined {
  return typeof environment === "object" ? environment.name : environment;
}

export interface Workflow {
  readonly on: string | readonly string[] | Readonly<Record<string, unknown>>;
  readonly permissions?: Rights;
  readonly concurrency?: Concurrency;
  readonly env?: Values;
  readonly jobs: Readonly<Record<string, Job>>;
}
