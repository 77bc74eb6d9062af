/** Up to 0.8.0, `advertise` published the `port` of every workload. */
import { setAdvice } from "../output/advice.ts";
import type { ClusterSettings } from "../settings/types.ts";
import { endpointTag, roleTag, type Tags } from "../serf/tags.ts";

interface PreviousMembers {
  readonly hasEarlierImage: boolean;
  readonly expected: readonly { readonly memberName?: string; readonly tags: Tags }[] | undefined;
}

/** The upgrade neither closes such a port nor leaves it open unasked. */
export function undecidedPortErrors(
  { advertise, groups }: Pick<ClusterSettings, "advertise" | "groups">,
  declared: PreviousMembers,
): string[] {
  if (advertise === undefined || !declared.hasEarlierImage) return [];
  const wasPublished = (group: string) =>
    declared.expected?.some(
      ({ memberName, tags }) =>
        memberName !== undefined && tags[roleTag] === group && endpointTag in tags,
    );
  const hasTemplates = groups.some(({ workload }) => workload?.templates.length);
  return groups.flatMap(({ name, workload }) => {
    if (workload?.port === undefined || workload.advertisePort || !wasPublished(name)) return [];
    const setting = `groups.${name}.workload.advertisePort`;
    const problem = `groups.${name}.workload.port is open to other machines, which now takes a setting.`;
    // A template of an earlier version leaves out the members whose endpoint is not published.
    if (hasTemplates)
      return `${problem} The running templates need it until they are upgraded, so ${setAdvice(setting, true)}. A later \`up\` can close it, with false.`;
    if (workload.advertisePort === false) return [];
    return `${problem} To keep it open, ${setAdvice(setting, true)}. To close it, ${setAdvice(setting, false)}.`;
  });
}
