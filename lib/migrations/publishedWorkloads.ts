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
  return groups.flatMap(({ name, workload }) => {
    if (workload?.port === undefined || workload.advertisePort !== undefined || !wasPublished(name))
      return [];
    const setting = `groups.${name}.workload.advertisePort`;
    return (
      `groups.${name}.workload.port is open to other machines, which now takes a setting. To keep it open, ` +
      `${setAdvice(setting, true)}. To close it, ${setAdvice(setting, false)}.`
    );
  });
}
