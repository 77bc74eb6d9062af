/** What a review needs of a preview: what Pulumi prints, the pull request, and what policies say. */
import { readFileSync } from "node:fs";
import { compareNames } from "../serf/members.ts";
import { type RecordedResource, unknownText } from "../naming/resourceTypes.ts";
import { parseJson } from "../host/json.ts";

export interface PreviewStep {
  readonly op: string;
  readonly urn: string;
  readonly oldState?: Omit<RecordedResource, "urn">;
  readonly newState?: Omit<RecordedResource, "urn">;
  readonly detailedDiff?: Readonly<Record<string, unknown>> | null;
  readonly diffReasons?: readonly string[] | null;
}

export interface Preview {
  readonly steps?: readonly PreviewStep[];
  readonly diagnostics?: readonly { readonly message?: string; readonly severity?: string }[];
}

/** Reads what the command has printed, with what Pulumi may print before it. Undefined: there is no preview in it. */
export function parsePreview(text: string): Preview | undefined {
  return parseJson(text.slice(text.indexOf("{"))) as Preview | undefined;
}

type Inputs = Readonly<Record<string, unknown>>;

/** What Pulumi prints in the place of a value that is unknown or secret, whatever its type. */
export function isHidden(value: unknown): boolean {
  return value === unknownText || value === "[secret]";
}

/**
 * The inputs that a resource is going to have, or had if it is deleted. What the preview hides of them is taken from the
 * state, where a name or a label is the same in most cases.
 */
export function inputsOf({ oldState, newState }: PreviewStep): Inputs {
  const before = oldState?.inputs ?? {};
  const entries = Object.entries(newState?.inputs ?? before);
  return Object.fromEntries(
    entries.map(([key, value]) => [key, isHidden(value) ? before[key] : value]),
  );
}

/** The name of a resource on the Docker engine, or else in Pulumi. */
export function engineNameOf(step: PreviewStep): string {
  const { name } = inputsOf(step);
  return typeof name === "string" && !isHidden(name) ? name : partsOf(step.urn).name;
}

export function messagesOf({ diagnostics = [] }: Preview): string[] {
  return diagnostics.map(({ message = "" }) => message);
}

const actions = ["create", "update", "replace", "delete", "same"] as const;

export type Action = (typeof actions)[number];

/** Undefined for what changes nothing by itself, such as a read, and for the second half of a replacement. */
export function actionOf({ op }: PreviewStep): Action | undefined {
  return actions.find((one) => one === op);
}

/** The type without its parents, and the name. */
export function partsOf(urn: string): { readonly type: string; readonly name: string } {
  const [path = "", name = ""] = urn.split("::").slice(2);
  return { type: path.split("$").at(-1) ?? "", name };
}

export function changedProperties({ detailedDiff, diffReasons }: PreviewStep): string[] {
  const paths = [...Object.keys(detailedDiff ?? {}), ...(diffReasons ?? [])].filter(isProperty);
  return [...new Set(paths.map((path) => path.replace(/[.[].*/s, "")))].sort();
}

/** The paths of the properties that differ, as deep as Pulumi says. */
export function changedPaths({ detailedDiff, diffReasons }: PreviewStep): string[] {
  const paths = Object.keys(detailedDiff ?? {}).filter(isProperty);
  return paths.length > 0 ? paths : (diffReasons ?? []).filter(isProperty);
}

/** Pulumi's bridge to Terraform's providers reports `__meta` for a replacement that no property explains. */
function isProperty(path: string): boolean {
  return !path.startsWith("__");
}

/** Components change with what they hold. */
export function isResource({ urn }: PreviewStep): boolean {
  return !/^(pulumi|serf):/.test(partsOf(urn).type);
}

/** The errors of a preview that failed, or what else it has said. Neither begins with `error:`. */
export function reasonOf(preview: Preview | undefined, said: string): string {
  const messages = (preview?.diagnostics ?? [])
    .filter(({ severity }) => severity === "error")
    .map(({ message = "" }) => withoutLabel(message));
  return messages.join("\n") || withoutLabel(said);
}

function withoutLabel(message: string): string {
  return message.trim().replace(/^error: /, "");
}

/** The pull request whose change is previewed. */
export interface ProposedChange {
  readonly pullRequest: number;
  /** Its last commit. */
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

// What policies say of a preview.

export type PolicyViolation = ReturnType<typeof violationsIn>[number];

type PolicyEvent = Readonly<Record<"policyName" | "enforcementLevel" | "message", string>> & {
  readonly resourceUrn?: string;
};

/** @param log that of Pulumi's events: what `pulumi preview --json` prints has no violations. */
export function violationsIn(log: string) {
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
      // Undefined: the stack as a whole.
      resource: isStack ? undefined : name,
      message: reported.join(" ") || description!,
    };
  });
  return violations.sort(
    (a, b) => compareNames(a.policy, b.policy) || compareNames(a.resource ?? "", b.resource ?? ""),
  );
}

/** The start of a verdict on a change that policies refuse; empty if none does. */
export function refusal(violations: readonly PolicyViolation[]): string {
  const policies = violations.filter(({ isMandatory }) => isMandatory).map(({ policy }) => policy);
  return policies.length === 0 ? "" : `Refused by policy: ${[...new Set(policies)].join(", ")}. `;
}

/** Whether a preview failed for nothing but policies, so that it can be reviewed. */
export function isRefusedOnly(
  { diagnostics = [] }: Preview,
  violations: readonly PolicyViolation[],
): boolean {
  const errors = diagnostics.filter(({ severity }) => severity === "error");
  // For a refusal Pulumi says nothing else in the preview itself.
  return (
    refusal(violations) !== "" &&
    errors.every(({ message }) => message?.trim() === "error: preview failed")
  );
}

/** More resources than these are counted and not named. */
const mostNamed = 3;

/** More sentences than these are counted and not said. */
const mostSentences = 20;

/** A sentence for each policy and what it reports, with the resources. */
export function policySentences(violations: readonly PolicyViolation[]): string[] {
  const groups = Map.groupBy(violations, ({ policy, message }) => `${policy} ${message}`);
  const hidden = groups.size - mostSentences;
  const sentences = [...groups.values()].slice(0, mostSentences).map((group) => {
    const { policy, message } = group[0]!;
    const names = group.flatMap(({ resource }) => resource ?? []);
    const more = names.length > mostNamed ? ` and ${names.length - mostNamed} more` : "";
    const where = names.length === 0 ? "" : ` (${names.slice(0, mostNamed).join(", ")}${more})`;
    return `${policy}${where}: ${message}`;
  });
  return hidden > 0 ? [...sentences, `… and ${hidden} more`] : sentences;
}
