/**
 * An entrypoint that finds data skips its initialization, also if that has failed halfway. So a workload that has exited
 * during its first start looks healthy after Docker has restarted it. No `up` accepts it until the user has decided.
 */
import type { FoundContainer } from "../../docker/found.ts";
import { inspectIfExists } from "../../docker/requests.ts";
import { upCommand } from "../../output/advice.ts";
import { lastingVolumesOf } from "../containers/workloadStates.ts";
import type { StateResource } from "../state/resources.ts";
import { volumeRecordIn } from "./usedVolumes.ts";
import { type Mount } from "../../docker/mounts.ts";
import { onOneLine } from "../../output/printable.ts";

/** @param confirmed the members of the last `up` that has succeeded. */
export function unconfirmedStarts(
  resources: readonly StateResource[],
  confirmed: readonly { readonly name: string }[] = [],
): string[] {
  const { firstStarts = [] } = volumeRecordIn(resources) ?? {};
  return firstStarts.filter((member) => confirmed.every(({ name }) => name !== member));
}

/** One that keeps exiting is left out, so that an `up` can repair it. `docker restart` resets the count. */
export async function findFailedStarts(
  containers: readonly FoundContainer[],
  unconfirmed: readonly string[],
): Promise<FoundContainer[]> {
  const failed: FoundContainer[] = [];
  for (const container of containers.filter(({ name }) => unconfirmed.includes(name))) {
    if (!container.isRunning || lastingVolumesOf(container).length === 0) continue;
    const found = await inspectIfExists(container.engine, container.id);
    if (found && found.RestartCount > 0) failed.push(container);
  }
  return failed;
}

export const failedStart =
  "has exited during its first start on empty volumes, so its data may be only half initialized";

export function adviceOnFailedStarts(
  members: readonly { readonly name: string; readonly volumes: readonly Mount[] }[],
): string {
  const names = members.map(({ name }) => name).join(" ");
  const volumes = members.flatMap(({ volumes }) => volumes.map(({ name }) => name)).join(" ");
  const entries = members.flatMap(({ name: member, volumes }) =>
    volumes.map(({ name, path }) => `${name.slice(member.length + 1)}@deleted: ${path}`),
  );
  return (
    `To start afresh, fix the cause, run \`docker rm --force ${names} && docker volume rm ${volumes}\`, and add ` +
    `\`detachedVolumes: { ${onOneLine([...new Set(entries)].join(", "))} }\`. To go on with this data, run \`docker restart ${names}\`. ` +
    `Then run ${upCommand()}.`
  );
}
