import { local } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { programLine } from "../../lib/host/packageFolder.ts";
import { orUnknown } from "../../lib/naming/resourceTypes.ts";
import { knownValue } from "./outputValues.ts";

export interface ProgramArgs {
  /** What runs on creation and update, and on deletion: a file in `programs`, without the extension, and arguments. */
  readonly create?: pulumi.Input<string | undefined>;
  readonly delete?: string;
  readonly input?: pulumi.Input<unknown>;
  readonly environment?: Readonly<Record<string, pulumi.Input<string>>> | undefined;
  /** A change of one of them replaces the resource. */
  readonly triggers?: unknown[];
  readonly remembers?: boolean;
  /** Default: what it writes to its standard error is shown. */
  readonly logging?: local.Logging;
}

/** What a program reads; parts of it may come from other resources. */
export type ProgramInput<T> = { readonly [Key in keyof T]: pulumi.Input<T[Key]> };

/** Declares what no provider can do: a run of one of this project's programs, in the project's folder. */
export function runProgram(
  name: string,
  args: ProgramArgs,
  opts: pulumi.CustomResourceOptions,
): local.Command {
  const { create, delete: remove, input, environment, remembers = false, ...more } = args;
  return new local.Command(
    name,
    {
      logging: "stderr",
      ...more,
      ...(environment && { environment }),
      ...(create !== undefined && { create: pulumi.output(create).apply(commandLine) }),
      ...(remove !== undefined && { delete: programLine(remove) }),
      ...(input !== undefined && { stdin: toJson(input) }),
      addPreviousOutputInEnv: remembers,
    },
    opts,
  );
}

/** The provider runs nothing for a line that turns out to be undefined, which its types do not say. */
function commandLine(program: string | undefined): string {
  return (program && programLine(program))!;
}

/** Whether a command's last run had this input. It had not if Pulumi has left the command out, for example with `--target`. */
export async function hasRunWith(
  command: local.Command,
  input: pulumi.Input<unknown>,
): Promise<boolean> {
  return (await knownValue(command.stdin)) === (await knownValue(toJson(input)));
}

/** What a program has printed; nothing in a unit test of a user's program. */
export type Printed = pulumi.Output<string | undefined>;

interface ProgramRunArgs extends ProgramArgs {
  /** What the state shows of the component, and what the next `up` reads there. */
  readonly inputs?: pulumi.Inputs;
  readonly outputs?: (printed: Printed) => pulumi.Inputs;
  /** What the run waits for, but not the component, so that Pulumi starts it sooner. */
  readonly first?: pulumi.Resource[];
  readonly ignoreChanges?: string[];
}

/** The base of components whose only child is a command. */
export abstract class ProgramRun extends pulumi.ComponentResource {
  readonly printed: Printed;

  constructor(
    type: string,
    name: string,
    { inputs, outputs, first: dependsOn = [], ignoreChanges = [], ...args }: ProgramRunArgs,
    opts?: pulumi.ComponentResourceOptions,
  ) {
    super(type, name, inputs, opts);
    this.printed = runProgram(name, args, { parent: this, dependsOn, ignoreChanges }).stdout;
    this.registerOutputs(outputs?.(this.printed));
  }
}

/** The value as JSON; unknown if a part of it is, such as the identity of a new state in a preview. */
export function toJson(value: pulumi.Input<unknown>): pulumi.Output<string> {
  return pulumi.jsonStringify(value).apply(orUnknown);
}
