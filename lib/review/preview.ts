/** The inputs of a review: Pulumi's preview output, the pull request and the policy violations. */
import { readFileSync } from "node:fs";
import { identityOf } from "../cluster/state/resources.ts";
import type { ResourceIdentity, Role } from "../naming/identity.ts";
import { groupLabel, labelsIn } from "../naming/labels.ts";
import { partsOf } from "../naming/urn.ts";
import { compareNames, summarizeNames } from "../output/names.ts";
import { type RecordedResource, unknownString, type Outputs } from "../naming/resourceTypes.ts";
import { parseJson } from "../system/json.ts";
import { onOneLine } from "../output/printable.ts";
import { type Fact, factsOf } from "./facts.ts";

export interface PreviewStep {
  readonly op: string;
  readonly urn: string;
  /** Not from Pulumi, but from the program. Read it with `identityOf`. */
  readonly identity?: ResourceIdentity | undefined;
  readonly oldState?: Omit<RecordedResource, "urn">;
  readonly newState?: Omit<RecordedResource, "urn">;
  readonly detailedDiff?: Readonly<Record<string, unknown>> | null;
  readonly diffReasons?: readonly string[] | null;
}

export interface Preview {
  readonly steps?: readonly PreviewStep[];
  readonly diagnostics?: readonly { readonly message?: string; readonly severity?: string }[];
  /** Not from Pulumi, but from the program. Default: none. */
  readonly facts?: readonly Fact[];
  /** From Pulumi's event log. Default: none. */
  readonly violations?: readonly PolicyViolation[];
  /** Why the preview has failed. Default: it has not. */
  readonly error?: string;
}

/** Parses the command's output, skipping any text before the JSON. Undefined if the output has no preview. */
export function parsePreview(text: string): Preview | undefined {
  return parseJson(text.slice(text.indexOf("{"))) as Preview | undefined;
}

/**
 * Leaves out the halves of replacements, in a preview with `--show-sames` and `--show-replacement-steps`. A resource that
 * is removed while something that it depends on is replaced has only such a half, which is then its deletion.
 */
export function withoutReplacementHalves(preview: Preview): Preview {
  const isHalf = ({ op }: PreviewStep) => op === "create-replacement" || op === "delete-replaced";
  const staying = new Set(preview.steps?.filter((step) => !isHalf(step)).map(({ urn }) => urn));
  const steps = preview.steps?.flatMap((step) => {
    if (!isHalf(step)) return [step];
    const isRemoved = step.op === "delete-replaced" && !staying.has(step.urn);
    return isRemoved ? [{ ...step, op: "delete" }] : [];
  });
  return { ...preview, ...(steps && { steps }) };
}

/** Whether a value is Pulumi's placeholder for an unknown or secret value of any type. */
export function isHidden(value: unknown): boolean {
  return value === unknownString || value === "[secret]";
}

/**
 * The inputs that a resource will have, or had if it is deleted. Inputs that the preview hides are taken from the
 * state, because names and labels rarely change.
 */
export function inputsOf({ oldState, newState }: PreviewStep): Outputs {
  const before = oldState?.inputs ?? {};
  const entries = Object.entries(newState?.inputs ?? before);
  return Object.fromEntries(
    entries.map(([key, value]) => [key, isHidden(value) ? before[key] : value]),
  );
}

/** The name of a resource on the Docker engine, or else in Pulumi. */
export function dockerNameOf(step: PreviewStep): string {
  const { name } = inputsOf(step);
  return typeof name === "string" && !isHidden(name) ? name : nameOf(step);
}

/** The labels in {@link inputsOf}. */
export function labelsOf(step: PreviewStep): ReadonlyMap<string, string> {
  return labelsIn(inputsOf(step)["labels"]);
}

export function previousLabelsOf({ oldState }: PreviewStep): ReadonlyMap<string, string> {
  return labelsIn(oldState?.inputs?.["labels"]);
}

/** The warnings of the program and of Pulumi, each on one line and once, since every instance of an app may give the same. */
export function warningsOf(preview: Preview): string[] {
  const texts = messagesOf(preview, "warning").map((text) => text.replaceAll(/\s*\n\s*/g, " "));
  return atMost(10, [...new Set(texts.map(onOneLine))]);
}

function messagesOf({ diagnostics = [] }: Preview, wanted: "error" | "warning"): string[] {
  return diagnostics
    .filter(({ severity }) => severity === wanted)
    .map(({ message = "" }) => withoutLabel(message));
}

/** Counts the lines beyond a limit, instead of showing them. */
export function atMost(limit: number, lines: readonly string[]): string[] {
  const hidden = lines.length - limit;
  return hidden > 0 ? [...lines.slice(0, limit), `… and ${hidden} more`] : [...lines];
}

const actions = ["create", "update", "replace", "delete", "same"] as const;

export type Action = (typeof actions)[number];

/** Undefined for a step that changes nothing by itself, such as a read, and for the second half of a replacement. */
export function actionOf({ op }: PreviewStep): Action | undefined {
  return actions.find((action) => action === op);
}

export function typeOf({ urn }: PreviewStep): string {
  return partsOf(urn).type;
}

/** The name of a resource in Pulumi. */
export function nameOf({ urn }: PreviewStep): string {
  return partsOf(urn).name;
}

/** Whether a step is that of a cluster's resource with this type and role. */
export function hasRole(step: PreviewStep, type: string, role: Role): boolean {
  return typeOf(step) === type && identityOf(step)?.role === role;
}

/** Gives each step the identity that the program has reported for it. */
export function withFacts(preview: Preview, facts: readonly Fact[]): Preview {
  const identities = new Map(
    factsOf({ facts }, "identities").flatMap(({ identities }) => Object.entries(identities)),
  );
  const steps = preview.steps?.map((step) => ({ ...step, identity: identities.get(step.urn) }));
  return { ...preview, ...(steps && { steps }), facts };
}

export function changedProperties({ detailedDiff, diffReasons }: PreviewStep): string[] {
  const paths = [...Object.keys(detailedDiff ?? {}), ...(diffReasons ?? [])].filter(isProperty);
  return [...new Set(paths.map((path) => path.replace(/[.[].*/s, "")))].sort();
}

/** The paths of the properties that differ, in as much detail as Pulumi reports. */
export function changedPaths({ detailedDiff, diffReasons }: PreviewStep): string[] {
  const paths = Object.keys(detailedDiff ?? {}).filter(isProperty);
  return paths.length > 0 ? paths : (diffReasons ?? []).filter(isProperty);
}

/** Pulumi's bridge to Terraform's providers reports `__meta` for a replacement that no property explains. */
function isProperty(path: string): boolean {
  return !path.startsWith("__");
}

/** Components are left out, because they change with their children. */
export function isResourceType(type: string): boolean {
  return !/^(pulumi|serf):/.test(type);
}

export function isResource(step: PreviewStep): boolean {
  return isResourceType(typeOf(step));
}

export function changesResource(step: PreviewStep): boolean {
  return isResource(step) && (actionOf(step) ?? "same") !== "same";
}

/** Whether a user has added the resource to `index.ts`. */
export function isUsersResource(step: PreviewStep): boolean {
  return isResource(step) && identityOf(step) === undefined;
}

/** The errors of a failed preview, or else its other output, without the `error:` prefix. */
export function reasonOf(preview: Preview, output: string): string {
  return messagesOf(preview, "error").join("\n") || withoutLabel(output);
}

function withoutLabel(message: string): string {
  return message.trim().replace(/^(error|warning): /, "");
}

/** The pull request whose change is previewed. */
export interface ProposedChange {
  readonly pullRequest: number;
  /** The pull request's head commit. */
  readonly commit: string;
}

/**
 * Undefined if GitHub Actions does not run for a pull request. See
 * https://docs.github.com/en/actions/reference/workflows-and-actions/variables and
 * https://docs.github.com/en/webhooks/webhook-events-and-payloads#pull_request.
 */
export function proposedChange(env: NodeJS.ProcessEnv): ProposedChange | undefined {
  const { GITHUB_EVENT_NAME: event, GITHUB_EVENT_PATH: path } = env;
  if (event !== "pull_request" || !path) return undefined;
  const { pull_request: pull } = JSON.parse(readFileSync(path, "utf8")) as {
    readonly pull_request: { readonly number: number; readonly head: { readonly sha: string } };
  };
  return { pullRequest: pull.number, commit: pull.head.sha };
}

// Policy violations in a preview.

export interface PolicyViolation {
  readonly policy: string;
  readonly isMandatory: boolean;
  /** Undefined for the stack as a whole. */
  readonly resource: string | undefined;
  readonly message: string;
}

type PolicyEvent = Readonly<Record<"policyName" | "enforcementLevel" | "message", string>> & {
  readonly resourceUrn?: string;
};

/** @param log Pulumi's event log: the output of `pulumi preview --json` has no violations. */
export function violationsIn(log: string): PolicyViolation[] {
  const violations = log.split("\n").flatMap((line) => {
    if (!line.includes('"policyEvent"')) return [];
    const { policyEvent } = JSON.parse(line) as { readonly policyEvent?: PolicyEvent };
    if (policyEvent === undefined) return [];
    const { policyName, enforcementLevel, resourceUrn = "", message } = policyEvent;
    const { type, name } = partsOf(resourceUrn);
    const isStack = name === "" || type === "pulumi:pulumi:Stack";
    const [description, ...reported] = message.trim().split("\n");
    return {
      policy: policyName,
      isMandatory: enforcementLevel === "mandatory",
      resource: isStack ? undefined : name,
      message: reported.join(" ") || description!,
    };
  });
  return violations.sort(
    (a, b) => compareNames(a.policy, b.policy) || compareNames(a.resource ?? "", b.resource ?? ""),
  );
}

/** The start of a verdict on a change that policies refuse; empty if none does. */
export function refusal({ violations = [] }: Preview): string {
  const policies = violations.filter(({ isMandatory }) => isMandatory).map(({ policy }) => policy);
  return policies.length === 0 ? "" : `Refused by policy: ${[...new Set(policies)].join(", ")}. `;
}

/** Whether a preview failed only because of policy violations, so that it can still be reviewed. */
export function failedOnlyByPolicy(preview: Preview): boolean {
  // For a policy violation, the preview itself has no other error message.
  const hasOtherError = messagesOf(preview, "error").some((text) => text !== "preview failed");
  return preview.steps !== undefined && refusal(preview) !== "" && !hasOtherError;
}

/** A sentence for each policy and what it reports, with the resources. */
export function policySentences(violations: readonly PolicyViolation[]): string[] {
  const groups = Map.groupBy(violations, ({ policy, message }) => `${policy} ${message}`);
  const sentences = [...groups.values()].map((group) => {
    const { policy, message } = group[0]!;
    const names = group.flatMap(({ resource }) => resource ?? []);
    return `${policy}${names.length === 0 ? "" : ` (${summarizeNames(names, 3)})`}: ${message}`;
  });
  return atMost(20, sentences);
}

/** The group of a container or a service, or else the name of its resource. */
export function groupOf(step: PreviewStep, labels: ReadonlyMap<string, string>): string {
  const group = labels.get(groupLabel);
  return group === undefined || isHidden(group) ? (identityOf(step)?.group ?? nameOf(step)) : group;
}
