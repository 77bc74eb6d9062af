import type { TemplatesConfig } from "../../serf/config.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import { hashOf } from "../containers/description.ts";

/** What a group's members are told of its templates; undefined if it has none. */
export function templatesConfigOf(
  { groups, convergenceTimeout }: ClusterSettings,
  group: string,
): TemplatesConfig | undefined {
  const workload = groups.find(({ name }) => name === group)?.workload;
  if (!workload?.templates.length) return undefined;
  const files = workload.templates.map(({ target, text, check, reload }) => ({
    target,
    text,
    check,
    reload,
  }));
  return {
    files,
    revision: hashOf(files),
    startTimeout: workload.startTimeout ?? convergenceTimeout,
  };
}

/**
 * The ports of workloads that a group's members are told of: all if it has templates, and else its own. Templates take them for
 * members without the tag `endpoint`, such as those of 0.3.0, and a member sets that tag only if it is told of any. Undefined in a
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
