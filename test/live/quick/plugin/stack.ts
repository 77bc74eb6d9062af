import { execFile } from "node:child_process";
import { existsSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { Program } from "../../support/installedProgram.ts";

/** A resource in Pulumi's state. */
export interface Recorded {
  readonly id: string;
  readonly inputs: Readonly<Record<string, unknown>>;
  readonly outputs: Readonly<Record<string, unknown>>;
  readonly additionalSecretOutputs?: readonly string[];
}

/** What Pulumi did with a resource. */
export interface Step {
  readonly op: string;
  readonly detailedDiff: Readonly<Record<string, { kind: string; inputDiff: boolean }>> | undefined;
}

/** The result of a deployment. */
export interface Deployment {
  readonly code: number;
  readonly steps: Readonly<Record<string, readonly Step[]>>;
  /** All messages, by the resource that they belong to. */
  readonly shown: Readonly<Record<string, string>>;
  /** Those of them that are no status, and so appear in Pulumi's summary. */
  readonly summarized: Readonly<Record<string, string>>;
}

/** A separate stack for a program that uses the command plugin. */
export class CommandStack extends Program {
  /** @param program the program's TypeScript source. */
  static async make(program: string): Promise<CommandStack> {
    const stack = new CommandStack("golden");
    await stack.prepare();
    const runtime = "runtime: {name: nodejs, options: {typescript: false}}";
    stack.write("Pulumi.yaml", `name: golden\n${runtime}\nmain: index.ts\n`);
    stack.write("package.json", '{"type":"module","main":"index.ts"}');
    stack.write("index.ts", program);
    symlinkSync(resolve("node_modules"), join(stack.folder, "node_modules"));
    await stack.pulumi("stack", "init", "test");
    return stack;
  }

  /** Runs none of its commands again. */
  override remove(): Promise<void> {
    rmSync(this.folder, { recursive: true, force: true });
    return Promise.resolve();
  }

  read(file: string): string {
    const path = join(this.folder, file);
    return existsSync(path) ? readFileSync(path, "utf8") : "";
  }

  /** Runs Pulumi. `child` can be used to send signals. */
  start(...args: string[]) {
    const { promise: ended, resolve } = Promise.withResolvers<{ code: number; output: string }>();
    const options = { cwd: this.folder, env: this.env, timeout: 120_000, maxBuffer: 2 ** 26 };
    const command = [...args, "--non-interactive"];
    const child = execFile("pulumi", command, options, (error, stdout, stderr) => {
      resolve({ code: error === null ? 0 : Number(error.code ?? 1), output: stdout + stderr });
    });
    return { child, ended };
  }

  /** Runs `up` or `destroy` and reads the events that Pulumi prints. */
  async deploy(command: "up" | "destroy", ...flags: string[]): Promise<Deployment> {
    const options = ["--yes", "--skip-preview", "--json", ...flags];
    const { code, output } = await this.start(command, ...options).ended;
    const events = output.split("\n").filter((line) => line.startsWith("{"));
    return { code, ...readEvents(events.map((line) => JSON.parse(line) as EngineEvent)) };
  }

  /** The commands in the state, by name. Secrets are `{ "<secret>": true }`. */
  async recorded(): Promise<Record<string, Recorded>> {
    const state = JSON.parse(await this.pulumi("stack", "export"), (_, value: unknown) =>
      isSecret(value) ? { "<secret>": true } : value,
    ) as { deployment: { resources?: (Recorded & { urn: string; type: string })[] } };
    const commands = (state.deployment.resources ?? []).filter(
      ({ type }) => type === "command:local:Command",
    );
    return Object.fromEntries(commands.map((command) => [nameOf(command.urn), command]));
  }
}

interface EngineEvent {
  readonly diagnosticEvent?: {
    readonly urn?: string;
    readonly message: string;
    readonly severity: string;
    readonly ephemeral?: boolean;
  };
  readonly resourcePreEvent?: { readonly metadata: Metadata };
}

interface Metadata {
  readonly op: string;
  readonly urn: string;
  readonly detailedDiff?: Readonly<Record<string, { diffKind: string; inputDiff: boolean }>> | null;
}

function readEvents(events: readonly EngineEvent[]) {
  const steps: Record<string, Step[]> = {};
  const shown: Record<string, string> = {};
  const summarized: Record<string, string> = {};
  for (const { diagnosticEvent, resourcePreEvent } of events) {
    if (diagnosticEvent?.urn !== undefined && diagnosticEvent.severity !== "debug") {
      const name = nameOf(diagnosticEvent.urn);
      shown[name] = (shown[name] ?? "") + diagnosticEvent.message;
      if (!diagnosticEvent.ephemeral)
        summarized[name] = (summarized[name] ?? "") + diagnosticEvent.message;
    }
    if (resourcePreEvent !== undefined) {
      const { op, urn, detailedDiff } = resourcePreEvent.metadata;
      (steps[nameOf(urn)] ??= []).push({ op, detailedDiff: diffOf(detailedDiff) });
    }
  }
  return { steps, shown, summarized };
}

function diffOf(diff: Metadata["detailedDiff"]): Step["detailedDiff"] {
  if (diff === undefined || diff === null) return undefined;
  return Object.fromEntries(
    Object.entries(diff).map(([path, { diffKind, inputDiff }]) => [
      path,
      { kind: diffKind, inputDiff },
    ]),
  );
}

function nameOf(urn: string): string {
  return urn.slice(urn.lastIndexOf("::") + 2);
}

/** How Pulumi's state marks a secret; see its `resource.SigKey` and `resource.SecretSig`. */
function isSecret(value: unknown): boolean {
  return (
    typeof value === "object" &&
    value !== null &&
    (value as Record<string, unknown>)["4dabf18193072939515e22adb298388d"] ===
      "1b47061264138c4ac30d75fd1eb44270"
  );
}
