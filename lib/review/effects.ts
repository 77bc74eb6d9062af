/** Completes a verdict with what a preview does besides changing members. With several stacks, a reviewer sees only that line. */
import { summarizeNames } from "../output/names.ts";
import { payloadChange, rollingEvents } from "./events.ts";
import { changedSettings, factsOf } from "./facts.ts";
import { changedScripts } from "./members.ts";
import { isUsersResource, nameOf, type Preview, type PreviewStep, typeOf } from "./preview.ts";
import type { ProgramChange } from "./programs.ts";
import type { Summary } from "./verdict.ts";

/** The plural of each predicate, the most severe first. */
const plurals = {
  "is removed": "are removed",
  "is deleted": "are deleted",
  "is scaled down": "are scaled down",
  "is replaced": "are replaced",
  "gets a new version": "get new versions",
  "gets a new image": "get new images",
  "is redeployed": "are redeployed",
  "gets new templates": "get new templates",
  "rolls out": "roll out",
  "is restored": "are restored",
  "is added": "are added",
  "is created": "are created",
  "is scaled up": "are scaled up",
  "is reconfigured": "are reconfigured",
  changes: "change",
} as const;

type Predicate = keyof typeof plurals;

/** For example "The app", "web" and "is added". The balancer has no name. */
type Effect = readonly [noun: string, name: string, predicate: Predicate, detail?: string];

/** A comment cuts a verdict after 300 characters, and the members need the rest. */
const maxLength = 160;

export const nothingChanges = "Nothing changes.";

export function verdictOf(
  preview: Preview,
  programs: readonly ProgramChange[],
  members: Summary,
): string {
  const changed = (preview.steps ?? []).filter(isChange);
  const settings = changedSettings(preview).map(({ setting }) => setting);
  const { editedTemplates = [] } = members;
  const repeated = factsOf(preview, "difference").flatMap(({ event }) => event ?? []);
  // With a changed setting, the files may be those of an interrupted `up` that this one completes.
  const restored =
    settings.length > 0 ? [] : factsOf(preview, "driftedFiles").flatMap(({ names }) => names);
  const effects = [
    ...programs.flatMap((program) => programEffects(program, settings)),
    ...editedTemplates.map((group): Effect => ["The workload", group, "gets new templates"]),
    ...changedScripts(preview.steps ?? []).map((name): Effect => ["The handler", name, "changes"]),
    ...[...rollingEvents(changed), ...repeated].map((name): Effect => [
      "The event",
      name,
      "rolls out",
      eventDetail(payloadChange(changed, name), members.eventSteps),
    ]),
    ...restored.map((name): Effect => ["The file", name, "is restored"]),
    ...changed.filter(isUsersResource).map(resourceEffect),
  ];
  if (effects.length === 0 && !members.hasChanges) {
    if (settings.length + changed.length === 0) return nothingChanges;
    const [noun, names] =
      settings.length > 0 ? ["The setting", settings] : ["The resource", changed.map(nameOf)];
    effects.push(...names.map((name): Effect => [noun, name, "changes"]));
  }
  const sentences = sentencesOf(effects);
  const shown = sentences.filter(
    (_, index) => index === 0 || sentences.slice(0, index + 1).join(" ").length <= maxLength,
  );
  const more = shown.length < sentences.length ? ["There are more changes."] : [];
  return [...shown, ...more, members.verdict].join(" ");
}

/** For example `: 1.2.3 → 1.2.4, in 3 steps, web-1 first`. */
function eventDetail(payloads: readonly string[] = [], steps: Summary["eventSteps"] = []): string {
  const parts = [
    payloads.map((payload) => plainName(payload) || '""').join(" → "),
    steps.length > 1 ? `in ${steps.length} steps, ${summarizeNames(steps[0]!, 2)} first` : "",
  ].filter(Boolean);
  return parts.length === 0 ? "" : `: ${parts.join(", ")}`;
}

/** Every preview repeats a read, and an offline one gives the providers another address. */
function isChange(step: PreviewStep): boolean {
  const { op } = step;
  return op !== "same" && op !== "read" && !typeOf(step).startsWith("pulumi:");
}

/** The balancer applies most of these settings without being replaced. */
const balancerSetting = /^balancer\.|\.app\.(host|redirect|path|stripPath|haproxy|tcp|internal)$/;

function programEffects(program: ProgramChange, settings: readonly string[]): Effect[] {
  const { kind, group, before, after, replacement } = program;
  const effect = (predicate: Predicate): Effect[] => [
    [`The ${kind}`, kind === "balancer" ? "" : group, predicate],
  ];
  if (before === 0 || after === 0) return effect(before === 0 ? "is added" : "is removed");
  const scaled = before === after ? [] : effect(after < before ? "is scaled down" : "is scaled up");
  // The image of a member also changes with Serf's.
  const newImage = kind === "app" || kind === "job" ? "gets a new version" : "gets a new image";
  if (replacement)
    return [...scaled, ...effect(replacement === "new image" ? newImage : "is redeployed")];
  const isReconfigured = kind === "balancer" && settings.some((key) => balancerSetting.test(key));
  return isReconfigured ? [...scaled, ...effect("is reconfigured")] : scaled;
}

function resourceEffect(step: PreviewStep): Effect {
  const predicates: Readonly<Record<string, Predicate>> = {
    create: "is created",
    replace: "is replaced",
    delete: "is deleted",
  };
  return ["Your own resource", nameOf(step), predicates[step.op] ?? "changes"];
}

function sentencesOf(effects: readonly Effect[]): string[] {
  return Object.entries(plurals).flatMap(([singular, plural]) => {
    const matching = effects.filter(([, , predicate]) => predicate === singular);
    const alike = Map.groupBy(matching, ([noun, , , detail = ""]) => noun + detail);
    return [...alike.values()].map((same) => {
      const [noun, , , detail = ""] = same[0]!;
      const names = [...new Set(same.map(([, name]) => name))].map(plainName);
      if (names.length > 1) return `${noun}s ${summarizeNames(names, 3)} ${plural}${detail}.`;
      return `${[noun, ...names].join(" ").trim()} ${singular}${detail}.`;
    });
  });
}

/** A resource can have any name. It must not pass for a part of the sentence, or for Markdown. */
function plainName(name: string): string {
  return name.replaceAll(/[^\w.-]/g, "?").replace(/(?<=^.{36}).+/, "…");
}
