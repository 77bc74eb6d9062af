import { local } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { scriptCommand } from "../../lib/pulumi/packageFolder.ts";
import { orUnknown } from "../../lib/naming/resourceTypes.ts";
import { type GivenIdentity, identify } from "./resourceRecord.ts";
import { previousInputOf, showNotes } from "./scriptNotes.ts";

export interface ScriptArgs {
  /** Default: that of its parent. */
  readonly identity?: GivenIdentity;
  /** The helper script to run on create and update: a file in `programs` without its extension, then any arguments. */
  readonly create?: pulumi.Input<string | undefined>;
  /** The helper script to run on delete, in the same form. */
  readonly delete?: string;
  /** Passed to the script as JSON on standard input. */
  readonly input?: pulumi.Input<unknown>;
  /**
   * Whether a diff has one line for the input, which only repeats what other resources show. `hideDiffs` would make Pulumi
   * print all other inputs instead. Not for a secret input, which has one line anyway, nor for one in `ignoreChanges`, which
   * the plugin would then always take for changed. Default: false.
   */
  readonly foldsInput?: boolean;
  /** Additional environment variables for the script. */
  readonly environment?: Readonly<Record<string, pulumi.Input<string>>> | undefined;
  /** Changing any of these values replaces the resource. */
  readonly triggers?: unknown[];
  /** Whether the script gets its previous run's output in `PULUMI_COMMAND_STDOUT`. Default: false. */
  readonly remembers?: boolean;
  /** Whether Pulumi shows none of the script's output. Default: it shows standard error. */
  readonly logging?: "none";
}

/** The input of a helper script. Its properties may be outputs of other resources. */
export type ScriptInput<T> = { readonly [Key in keyof T]: pulumi.Input<T[Key]> };

/** Declares a command that runs a helper script in the project's folder, for work that no provider can do. */
export function runScript(
  name: string,
  args: ScriptArgs,
  opts: pulumi.CustomResourceOptions,
): local.Command {
  const {
    create,
    delete: remove,
    input,
    foldsInput,
    environment,
    remembers = false,
    identity = {},
    ...more
  } = args;
  const hasNotes = create !== undefined && args.logging === undefined;
  const secretOutputs = [
    ...(opts.additionalSecretOutputs ?? []),
    // Notes may quote a user's program, and masking does not recognize every secret.
    ...(hasNotes ? ["stderr"] : []),
    // A diff takes the previous value from the outputs. The input itself stays plain: the official plugin turns an
    // unknown secret into an empty string, which a saved plan would then expect.
    ...(foldsInput ? ["stdin"] : []),
  ];
  const command = new local.Command(
    name,
    {
      logging: "stderr",
      ...more,
      ...(environment && { environment }),
      ...(create !== undefined && { create: pulumi.output(create).apply(commandLine) }),
      ...(remove !== undefined && { delete: scriptCommand(remove) }),
      ...(input !== undefined && {
        stdin: foldsInput ? unknownIfChanged(name, toJson(input)) : toJson(input),
      }),
      addPreviousOutputInEnv: remembers,
    },
    {
      ...opts,
      // Pulumi deletes the old command last by default, and its script would then remove what the new one stands for.
      // With `triggers` the two stand for different things, and the old one is needed until the end.
      ...(remove !== undefined && args.triggers === undefined && { deleteBeforeReplace: true }),
      ...(secretOutputs.length > 0 && { additionalSecretOutputs: secretOutputs }),
    },
  );
  if (hasNotes) showNotes(name, command);
  return identify(command, identity);
}

/** A preview does not print an unknown value, and a saved plan accepts any value in its place. */
function unknownIfChanged(name: string, input: pulumi.Output<string>): pulumi.Output<string> {
  const previous = previousInputOf(name);
  if (!pulumi.runtime.isDryRun() || previous === undefined) return input;
  return input.apply((text) => (text === previous ? text : pulumi.runtime.unknownValue));
}

/** The provider skips a command that resolves to undefined, although its types do not allow that value. */
function commandLine(program: string | undefined): string {
  return (program && scriptCommand(program))!;
}

/** The standard output of a helper script; undefined in a unit test of a user's program. */
export type ScriptOutput = pulumi.Output<string | undefined>;

interface ScriptComponentArgs extends ScriptArgs {
  /** The component's inputs in the state. */
  readonly inputs?: pulumi.Inputs;
  /** Returns the component's outputs, which the next `up` reads from the state. */
  readonly outputs?: (printed: ScriptOutput) => pulumi.Inputs;
  readonly commandOptions?: pulumi.CustomResourceOptions;
}

/** A component whose only child is a command. */
export class ScriptComponent extends pulumi.ComponentResource {
  readonly command: local.Command;
  readonly printed: ScriptOutput;

  constructor(
    type: string,
    name: string,
    { inputs, outputs, commandOptions, ...args }: ScriptComponentArgs,
    opts: pulumi.ComponentResourceOptions,
  ) {
    super(type, name, inputs, opts);
    this.command = runScript(name, args, { ...commandOptions, parent: this });
    this.printed = this.command.stdout;
    this.registerOutputs(outputs?.(this.printed));
  }
}

/** The value as JSON; unknown if a part of it is, such as the identity of a new state in a preview. */
export function toJson(value: pulumi.Input<unknown>): pulumi.Output<string> {
  return pulumi.jsonStringify(value).apply(orUnknown);
}
