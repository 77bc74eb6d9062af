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
