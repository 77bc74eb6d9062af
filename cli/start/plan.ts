/** Saved plan files: Pulumi's JSON, plus the plan's origin. */
import type { ChildProcess } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { readFile, rm, writeFile } from "node:fs/promises";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { offlineEngine } from "../../lib/cluster/preflight/offline.ts";
import { identityOf } from "../../lib/cluster/state/resources.ts";
import { hashBuild } from "../../lib/docker/images/buildContext.ts";
import { partsOf } from "../../lib/naming/urn.ts";
import { ownCommand } from "../../lib/output/advice.ts";
import { UserError } from "../../lib/system/errors.ts";
import { githubRunner } from "../../lib/system/githubRunner.ts";
import { parseJson } from "../../lib/system/json.ts";
import { packageManager } from "../../lib/system/packageManager.ts";
import { isInstalled, ownPath } from "../../lib/pulumi/packageFolder.ts";
import { stackFileOf } from "../../lib/pulumi/projectFiles.ts";
import { planVariable } from "../../lib/pulumi/pulumiCommand.ts";
import { proposedChange } from "../../lib/review/preview.ts";
import { withUnknownSecrets } from "./planSecrets.ts";
import { interruptibleUp } from "../pulumi/interruptibleUp.ts";
import { parallelism } from "../pulumi/deploy.ts";
import type { Stack } from "../stack/state.ts";
import { hasEmbeddedBackend } from "../backend/stateFiles.ts";
import { expandHome } from "../../lib/system/localFiles.ts";
import { withDiagnosticsLast, type Write } from "../pulumi/diagnosticsLast.ts";

/** The key of the origin in the plan file. Pulumi ignores this key. */
const originKey = "serf";

/** Removes the file of an earlier preview, which must not stay when this one fails. */
export async function clearPlan(file: string): Promise<void> {
  const text = await readFile(file, "utf8").catch(() => undefined);
  if (text !== undefined && !Object.hasOwn(parseJson(text) ?? {}, "resourcePlans")) {
    throw new UserError(
      `--save-plan is "${file}", which exists and is not a plan; name another file, or remove that one.`,
    );
  }
  await rm(file, { force: true });
}

/** Such a plan would deploy the stack to a machine that is deleted after the job, and report success. */
export function refuseRunnerEngine({
  stack,
  engine,
  env,
}: Pick<Stack, "stack" | "engine" | "env">): void {
  const isOnRunner =
    githubRunner(env) === "github-hosted" && engine.address.host.startsWith("unix:");
  if (!isOnRunner || hasEmbeddedBackend(env)) return;
  throw new UserError(
    `No plan was saved for stack ${stack}, since its Docker engine is that of GitHub's runner, which is deleted after ` +
      `the job. Set dockerHost in ${stackFileOf(stack)} to your host's ssh:// address, or use a self-hosted runner.`,
  );
}

/** Adds the origin to a plan that Pulumi wrote. Rejects a plan without a Docker engine, which no `up` would match. */
export async function addOrigin(file: string, origin: PlanOrigin): Promise<void> {
  const text = await readFile(file, "utf8");
  if (text.includes(offlineEngine)) {
    await rm(file);
    throw new UserError(
      `No plan was saved for stack ${origin.stack}, since its preview contacted no engine and named none: preview ` +
        "where the engine answers, or set dockerHost to an address that begins with ssh://.",
    );
  }
  const plan = withUnknownSecrets(JSON.parse(text) as object);
  const savedOrigin = { ...origin, change: proposedChange(process.env) };
  await writeFile(file, `${JSON.stringify({ ...plan, [originKey]: savedOrigin }, null, 2)}\n`);
}

/** Refuses a plan that was saved for a different stack, program or state. */
export async function checkPlan(file: string, current: PlanOrigin): Promise<void> {
  const text = await readFile(file, "utf8").catch((error: unknown) => {
    throw new UserError(
      `--plan is "${file}", which cannot be read: ${(error as Error).message}; ` +
        `to save a plan, type ${ownCommand("preview", `--stack ${current.stack} --save-plan ${file}`)}.`,
    );
  });
  const plan = parseJson(text) as { readonly [originKey]?: PlanOrigin } | null | undefined;
  const reason = mismatch(plan?.[originKey], current);
  if (reason !== undefined) {
    throw new UserError(
      `The plan ${file} ${reason}, so nothing was changed; ${previewAgainHint(current.stack, file)}`,
    );
  }
}

/** How to save a new plan, as the end of a sentence. */
function previewAgainHint(stack: string, file: string): string {
  return `preview again: ${ownCommand("preview", `--stack ${stack} --save-plan ${file}`)}.`;
}

// The origin of a saved plan. Pulumi compares the operations and inputs of an `up` with the plan, but not the initial
// state or the code that commands run.

interface PlanOrigin {
  readonly stack: string;
  /** A hash of the program and of the stack's configuration. */
  readonly program: string;
  /** A hash of the stack's state. */
  readonly state: string;
}

/** What the Pulumi program consists of. The version of an installed package stands for its code. */
const folders = isInstalled ? [] : ["components", "docker", "lib", "programs"];
const files = [
  isInstalled ? ownPath("package.json") : "index.ts",
  packageManager().lockFile,
  "Pulumi.yaml",
];

export function originOf({ stack, settings, resources }: Stack): PlanOrigin {
  const extended = settings.extends === undefined ? [] : [expandHome(settings.extends)];
  const contents = [...files, stackFileOf(stack), ...extended].map((file) =>
    existsSync(file) ? readFileSync(file, "utf8") : "",
  );
  const program = hash([folders.map((folder) => hashBuild(folder, {})), contents]);
  return { stack, program, state: hash(resources) };
}

function hash(value: unknown): string {
  return createHash("sha256").update(JSON.stringify(value)).digest("hex");
}

/** Why a plan cannot be applied now, as the first half of a sentence; undefined when it can. */
export function mismatch(planned: PlanOrigin | undefined, current: PlanOrigin): string | undefined {
  if (planned === undefined) return `is not a plan that ${ownCommand("preview")} has saved`;
  if (planned.stack !== current.stack) return `is for stack ${planned.stack}`;
  if (planned.program !== current.program) return "was saved with another program or configuration";
  if (planned.state === current.state) return undefined;
  return `was saved before the state of stack ${current.stack} changed`;
}

// Pulumi's output when an `up` would deviate from its plan.

/** A message with the values of the properties that differ, even of secrets. The first group is the resource's URN. */
const messageWithValues = /(urn:pulumi:\S+)? ?violates plan\b/;

/** Messages without values. */
const messagesWithoutValues = [
  /is not allowed by the plan\b/,
  /expected resource operations for (urn:pulumi:\S+)/,
  /no plan for resource (urn:pulumi:\S+)/,
];

/** Pulumi's answer to a signal. */
const cancellation = /received; cancelling\b/;

/** The line on which Pulumi's second phase begins; the first one only previews. */
const secondPhase = /^Updating \(/;

/**
 * Filters Pulumi's output, hiding everything from the first message with values on. After an unrelated failure or a signal,
 * Pulumi also reports the operations it never reached as violations; those are ignored.
 */
export class PlanOutput {
  #isUpdating = false;
  #isHidden = false;
  #hasFailed = false;
  #isViolated = false;
  #urn: string | undefined;

  accepts(line: string): boolean {
    if (this.#isHidden) return false;
    if (secondPhase.test(line)) this.#isUpdating = true;
    const secret = messageWithValues.exec(line);
    const match =
      secret ?? messagesWithoutValues.map((message) => message.exec(line)).find(Boolean);
    if (match && !this.#hasFailed) {
      this.#isViolated = true;
      this.#urn ??= match[1];
    } else if (/\berror: /.test(line) || cancellation.test(line)) {
      this.#hasFailed = true;
    }
    this.#isHidden = secret !== null;
    return !this.#isHidden;
  }

  get isBuildViolated(): boolean {
    return this.#urn !== undefined && identityOf({ urn: this.#urn })?.role === "imageBuild";
  }

  /** What differs from the plan, as the start of a sentence; undefined when nothing does. */
  get violation(): string | undefined {
    if (!this.#isViolated) return undefined;
    const what = this.#urn === undefined ? "the engine" : `the resource ${partsOf(this.#urn).name}`;
    const extent = this.#isUpdating ? "the `up` stopped there" : "nothing was changed";
    return `With ${what} as it is now, \`up\` would deviate from the plan, so ${extent}`;
  }
}

/**
 * Applies a saved plan, and returns Pulumi's exit code. Pulumi previews first, so that deviations from the plan are
 * found before anything changes.
 */
export async function applyPlan(
  { stack, env }: Stack,
  file: string,
  options: readonly string[] = [],
): Promise<number> {
  let output = new PlanOutput();
  const forwarding: Promise<void>[] = [];
  const started = ({ stdout, stderr }: ChildProcess, write: Write) => {
    // Only the last attempt counts: an earlier one has failed on a lock.
    output = new PlanOutput();
    forwarding.push(
      forwardLines(stdout!, write, output),
      forwardLines(stderr!, (text) => process.stderr.write(text), output),
    );
  };
  const flags = ["--yes", "--suppress-outputs", "--non-interactive", "--plan", file];
  // The program needs the plan as well, and cannot read Pulumi's arguments on every system.
  const variables = { ...env, [planVariable]: file };
  const args = ["up", ...flags, ...options, ...parallelism(env), "--stack", stack];
  const code = await withDiagnosticsLast((write) =>
    interruptibleUp(args, variables, (child) => started(child, write)).finally(() =>
      Promise.all(forwarding),
    ),
  );
  if (output.violation === undefined) return code;
  const note = output.isBuildViolated
    ? " A plan or a review in a build context changes that image, so save them elsewhere."
    : "";
  throw new UserError(`${output.violation}; ${previewAgainHint(stack, file)}${note}`);
}

async function forwardLines(from: Readable, write: Write, output: PlanOutput): Promise<void> {
  for await (const line of createInterface(from)) {
    if (output.accepts(line)) write(`${line}\n`);
  }
}
