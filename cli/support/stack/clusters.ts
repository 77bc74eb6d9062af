/** Finds the clusters of another program, in whose folder the commands are run, and the containers of one. */
import {
  projectLabel,
  roleLabel,
  stackLabel,
  appRole,
  groupLabel,
  jobRole,
  labelsOf,
  memberLabel,
  releaseRole,
} from "../../../lib/naming/labels.ts";
import { compareNames } from "../../../lib/serf/members.ts";
import { namesOf } from "../../../lib/naming/names.ts";
import { agentsAmong, type FoundContainer } from "../../../lib/docker/found.ts";
import { listContainers } from "../../../lib/docker/inventory.ts";
import { onEach } from "../../../lib/docker/scope.ts";
import { UserError } from "../../../lib/host/errors.ts";
import { currentProject, type Stack } from "./state.ts";

/**
 * Finds the cluster that is meant among those that run on the engine, by the value of its label `serf.stack`.
 *
 * @param named that value, or its end: `dev-app` or `app`. Default: there is only one.
 */
export async function findCluster(named: string | undefined): Promise<string> {
  const containers = await listContainers({ [projectLabel]: currentProject() });
  return chosenFrom(
    agentsAmong(containers).map(({ labels }) => labels[stackLabel]!),
    named,
  );
}

export function chosenFrom(running: readonly string[], named: string | undefined): string {
  const all = [...new Set(running)].sort();
  const meant = all.filter(
    (cluster) => named === undefined || cluster === named || cluster.endsWith(`-${named}`),
  );
  const [first] = meant;
  if (first !== undefined && (meant.length === 1 || first === named)) return first;
  if (all.length === 0) {
    throw new UserError(
      "No cluster of this program runs on the docker client's engine. Bring it up with `pulumi up`, or name its engine " +
        "in DOCKER_HOST.",
    );
  }
  const fault =
    named === undefined
      ? "Several clusters of this program run here"
      : `--cluster is ${JSON.stringify(named)}`;
  throw new UserError(`${fault}; name one of ${all.join(", ")} with \`--cluster NAME\`.`);
}

/** A container of a member or of its app. */
export interface StackContainer extends FoundContainer {
  /** For people: `web-1` is a member, `web-1 app` the instance beside it, `web release` what runs `release`. */
  readonly title: string;
  readonly isApp: boolean;
}

/**
 * The containers of a stack's members and apps, by their titles.
 *
 * @param wanted the names of groups, such as `web`, and of members, such as `web-1` or `serf-dev-web-1`. Default: all.
 */
export async function stackContainers(
  { stack, settings }: Stack,
  wanted: readonly string[] = [],
): Promise<StackContainer[]> {
  const { prefix } = namesOf(currentProject(), stack);
  const labels = labelsOf(currentProject(), stack);
  const found = await onEach(settings.engines, () => listContainers(labels));
  const containers = found.flat().flatMap((container): StackContainer[] => {
    const { name, labels } = container;
    const { [roleLabel]: role, [groupLabel]: group, [memberLabel]: member = name } = labels;
    if (group === undefined) return [];
    const isRelease = role === releaseRole;
    const isApp = isRelease || role === appRole || role === jobRole;
    const own = member.startsWith(`${prefix}-`) ? member.slice(prefix.length + 1) : member;
    const short = isRelease ? group : own;
    const isWanted = [short, `${prefix}-${short}`, group].some((one) => wanted.includes(one));
    if (wanted.length > 0 && !isWanted) return [];
    const title = isRelease ? `${short} release` : isApp ? `${short} app` : short;
    return [{ ...container, isApp, title }];
  });
  return containers.sort((a, b) => compareNames(a.title, b.title));
}
