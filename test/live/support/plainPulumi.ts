import { spawn } from "node:child_process";
import { once } from "node:events";
import { clientEngine } from "../../../lib/docker/engine.ts";
import type { RecordedResource } from "../../../lib/naming/resourceTypes.ts";
import { run } from "../../../lib/system/run.ts";
import { toolchain } from "../../../cli/setup/toolchain.ts";
import type { Project, Result } from "./project.ts";

export interface ExportedResource extends RecordedResource {
  readonly dependencies?: readonly string[];
}

/** Pulumi itself on one stack of a clone, in a shell that is prepared as the README says. No npm script is involved. */
export class PlainPulumi {
  readonly #project: Project;
  readonly #stack: string;
  #env: NodeJS.ProcessEnv = {};

  constructor(project: Project, stack: string) {
    this.#project = project;
    this.#stack = stack;
  }

  /** Prepares the shell, and creates the stack unless it exists. */
  async select(): Promise<void> {
    this.#env = await this.shell();
    await this.succeed("stack", "select", "--create");
  }

  /** The variables of the prepared shell. */
  async shell(): Promise<NodeJS.ProcessEnv> {
    await toolchain(clientEngine(), { haproxy: true });
    const exports = await this.#project.standardOutput("setup", "--env");
    const inherited = Object.entries(process.env).filter(([name]) => !/^(PULUMI|SERF)_/.test(name));
    const script = `${exports}\nexec node -p 'JSON.stringify(process.env)'`;
    const printed = await run("sh", ["-c", script], { env: Object.fromEntries(inherited) });
    const { compileCache, variables } = this.#project;
    return { ...(JSON.parse(printed) as object), ...compileCache, ...variables };
  }

  start(...args: readonly string[]) {
    const child = spawn("pulumi", [...args, "--stack", this.#stack, "--non-interactive"], {
      cwd: this.#project.dir,
      env: this.#env,
      stdio: ["ignore", "pipe", "pipe"],
    });
    let output = "";
    for (const stream of [child.stdout, child.stderr]) {
      stream.on("data", (text: Buffer) => (output += text.toString()));
    }
    const ended = once(child, "close").then(([code]): Result => ({
      code: (code as number | null) ?? 137,
      output,
    }));
    return { child, ended, output: () => output };
  }

  run(...args: readonly string[]): Promise<Result> {
    return this.start(...args).ended;
  }

  async succeed(...args: readonly string[]): Promise<string> {
    const { code, output } = await this.run(...args);
    if (code !== 0) throw new Error(`pulumi ${args.join(" ")} exited with ${code}:\n${output}`);
    return output;
  }

  async fail(...args: readonly string[]): Promise<string> {
    const { code, output } = await this.run(...args);
    if (code === 0) throw new Error(`pulumi ${args.join(" ")} has succeeded:\n${output}`);
    return output;
  }

  async resources(): Promise<readonly ExportedResource[]> {
    const exported = JSON.parse(await this.succeed("stack", "export")) as {
      readonly deployment: { readonly resources?: readonly ExportedResource[] };
    };
    return exported.deployment.resources ?? [];
  }
}

/** The options for a non-interactive operation. */
export const atOnce = ["--yes", "--skip-preview"];

/** The pattern for `--target` that matches the container with this resource name. */
export const containerUrn = (name: string) => `**:Container::${name}`;
