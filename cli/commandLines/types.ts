export interface Option {
  readonly help: string;
  /** The name of the value in the help. Default: the option is a switch, which `--no-NAME` turns off. */
  readonly value?: string;
  /** Whether the option may be repeated. Default: no, the last value wins. */
  readonly multiple?: true;
}

export type Options = Readonly<Record<string, Option>>;

/** Always, or depending on the options that the user has given. */
export type Condition = true | ((options: Readonly<Record<string, unknown>>) => boolean);

/** A command's help, and what it accepts besides `--stack` and `--help`. Importing it runs no command. */
export interface CommandLine<Own extends Options = Options> {
  readonly name: string;
  /** What the command does, as one short sentence for the list of commands. */
  readonly summary: string;
  /** Further sentences for `--help`. Default: none. */
  readonly details?: string;
  /** The arguments of a typical call. */
  readonly example: string;
  /**
   * The positional arguments in order; optional ones are in brackets, as in `[PAYLOAD]`, and the last one may take all that
   * follow, as in `[COMMAND...]`. Default: none.
   */
  readonly positionals?: readonly string[];
  /** Default: none. */
  readonly options?: Own;
  /** The exit code when the command fails. Default: 1. */
  readonly failure?: number;
  /** The state that the command needs: any, or only one that is `usable`; see `refuseUnusable`. Default: none. */
  readonly state?: "any" | "usable";
  /** Whether the command needs the arguments of a cluster in another program, and also takes one that is down. Default: no. */
  readonly needsArguments?: true;
  /** Whether the command also works with a state that Pulumi refuses until it is repaired. Default: no. */
  readonly takesInvalidState?: true;
  /** Whether the state's secrets can stay encrypted, which saves a second. Default: no. */
  readonly skipsSecrets?: Condition;
  /** Whether the command may change the stack or its data. Default: no. */
  readonly changesStack?: Condition;
  /** Whether the command is also meant for a stack that does not exist yet. Default: no. */
  readonly takesNewStack?: true;
  /** Whether the command brings the stack up, which needs the stack's engine with all base images. Default: no. */
  readonly bringsUp?: true;
  /** Whether `docker:context` and `docker:host` do not choose the command's engine. Default: they do. */
  readonly ignoresProviderEngine?: true;
  /** Whether the command must not contact a Docker engine. Default: it may. */
  readonly isOffline?: Condition;
}
