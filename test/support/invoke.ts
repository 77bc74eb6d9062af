/** Runs a command on a stack that the test describes, without reading it through Pulumi. */
import { vi } from "vitest";
import { type Arguments, parseCommandLine } from "../../cli/stack/arguments.ts";
import type { command } from "../../cli/stack/command.ts";
import type { CommandStack } from "../../cli/stack/load.ts";
import { stackSettings } from "../../cli/stack/settings.ts";
import type { Stack } from "../../cli/stack/state.ts";
import type { Engines } from "../../lib/docker/engine.ts";

type Command = Parameters<typeof command>;

/** The commands that have been imported, by name. */
const loaded = vi.hoisted(() => new Map<string, Command>());

vi.mock(import("../../cli/stack/command.ts"), () => ({
  command: (...args: unknown[]) => {
    loaded.set((args as Command)[0].name, args as Command);
    return Promise.resolve();
  },
}));

export interface GivenStack extends Partial<Pick<Stack, "stack" | "resources" | "exists">> {
  readonly engines: Engines;
  /** The settings, without the project's namespace. Default: none. */
  readonly config?: object;
}

/** A backend is identified by its folder, which must therefore exist. Nothing is written there. */
export const backendEnv = { PULUMI_BACKEND_URL: new URL(".", import.meta.url).href };

/** By default the stack is `test`, and has no resources. */
export function stackWith({
  stack = "test",
  engines,
  config = {},
  resources = [],
  exists = true,
}: GivenStack): Stack {
  const values = Object.entries(config).map(
    ([key, value]) =>
      [
        `serf:${key}`,
        { value: typeof value === "string" ? value : JSON.stringify(value) },
      ] as const,
  );
  const settings = stackSettings(Object.fromEntries(values));
  return { stack, env: backendEnv, settings, resources, exists, engines, engine: engines[0] };
}

/** Runs a command that the test file has imported, and returns its exit code. */
export async function invoke(
  name: string,
  args: readonly string[],
  given: GivenStack,
): Promise<number> {
  const [line, work] = loaded.get(name)!;
  const target = stackWith(given);
  const parsed = parseCommandLine(line, [`--stack=${target.stack}`, ...args]) as Arguments;
  const stack: CommandStack = {
    ...target,
    withTools: () => Promise.resolve(stack),
    readAgain: () => Promise.resolve(stack),
  };
  return await work({ ...parsed, ...stack });
}
