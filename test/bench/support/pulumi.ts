import { stat } from "node:fs/promises";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { runChild } from "./child.ts";

interface Place {
  /** The folder of the project. */
  readonly cwd: string;
  readonly project: string;
  readonly stack: string;
  /** The folder with the states. */
  readonly backend: string;
  readonly env: NodeJS.ProcessEnv;
}

/** Plain Pulumi commands on a stack. */
export function pulumi({ cwd, project, stack, backend, env }: Place) {
  const own = { ...env, PULUMI_BACKEND_URL: pathToFileURL(backend).href };
  const call = (...args: string[]) =>
    runChild(["pulumi", ...args, `--stack=${stack}`], { cwd, env: own });
  const state = join(backend, ".pulumi", "stacks", project, `${stack}.json`);
  return {
    init: () => call("stack", "init", "--non-interactive"),
    set: (key: string, value: string) => call("config", "set", key, value),
    up: async () => (await call("up", "--yes", "--skip-preview")).cpu,
    plan: () => call("preview", "--expect-no-changes"),
    apply: () => call("up", "--yes", "--skip-preview", "--expect-no-changes"),
    destroy: () => call("destroy", "--yes", "--skip-preview"),
    state: async () => (await stat(state)).size,
  };
}
