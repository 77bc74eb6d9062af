import type { TemplatesConfig } from "../../serf/config.ts";
import { forMembers, restartsWorkload, type Template } from "../../settings/program/templates.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import { hashOf } from "../containers/description.ts";

/** What a group's members are told of its templates; undefined if it has none. */
export function templatesConfigOf(
  { groups, convergenceTimeout }: ClusterSettings,
  group: string,
): TemplatesConfig | undefined {
  const workload = groups.find(({ name }) => name === group)?.workload;
  if (!workload?.templates.length) return undefined;
  const files = workload.templates.map(forMembers).map(({ target, text, check, reload, once }) => ({
    target,
    text,
    check,
    reload,
    ...(once && { once }),
  }));
  return {
    files,
    revision: hashOf(files),
    startTimeout: workload.startTimeout ?? convergenceTimeout,
  };
}

/**
 * The ports of workloads that a group's members are told of: all if it has templates, and else its own. Templates take them for
 * members without the tag `endpoint`, and a member sets that tag only if it is told of any. Undefined in a
 * stack without templates, and with `advertise`, where each member has a port of its own.
 */
export function workloadPortsOf(
  { groups, advertise }: ClusterSettings,
  group: string,
): Record<string, number> | undefined {
  const readers = groups.filter(({ workload }) => workload?.templates.length);
  if (readers.length === 0 || advertise !== undefined) return undefined;
  const isReader = readers.some(({ name }) => name === group);
  const ports = groups.flatMap(({ name, workload }) =>
    workload?.port && (isReader || name === group) ? [[name, workload.port] as const] : [],
  );
  return ports.length > 0 ? Object.fromEntries(ports) : undefined;
}

/** Changes with the templates whose edits replace the members; undefined if there are none. */
export function restartHashOf(templates: readonly Template[]): string | undefined {
  const texts = templates.filter(restartsWorkload).map(({ target, text }) => [target, text]);
  return texts.length > 0 ? hashOf(texts) : undefined;
}

/** Warns of the edits that running members would not try. */
export function untriedEditWarnings(
  setting: string,
  before: readonly Template[],
  after: readonly Template[],
): string[] {
  return after.flatMap(({ target, text, reload, once }) => {
    const isEdited = before.some((earlier) => earlier.target === target && earlier.text !== text);
    if (!isEdited || (reload.length > 0 && !once)) return [];
    const effect = once
      ? "once is true, so only members without the file get the edit."
      : "it has no reload. Unless the program watches the file, the edit takes effect only at its next start, and a mistake " +
        "would then take down the whole group. Set reload to a signal, a command or restart.";
    return `${setting}.templates.${target} is edited, but ${effect}`;
  });
}
