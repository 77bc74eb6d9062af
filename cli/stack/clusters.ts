/** Finds the clusters of a program that has installed this package, and the containers of a cluster. */
import { type Engine, listOnEach } from "../../lib/docker/engine.ts";
import {
  projectLabel,
  roleLabel,
  stackLabel,
  groupLabel,
  isAppRole,
  labelsOf,
  memberLabel,
  releaseRole,
} from "../../lib/naming/labels.ts";
import { compareNames } from "../../lib/output/names.ts";
import { namesOf, withoutSuffix } from "../../lib/naming/names.ts";
import { agentsAmong, type FoundContainer } from "../../lib/docker/found.ts";
import { listContainers } from "../../lib/docker/inventory.ts";
import { UserError } from "../../lib/system/errors.ts";
import { currentProject } from "./owner.ts";
import type { Stack } from "./state.ts";

/**
 * Finds a running cluster on the Docker engine by its `serf.stack` label.
 *
 * @param named the label's value or its suffix: `dev-app` or `app`. Default: the only cluster.
 */
export async function findCluster(engine: Engine, named: string | undefined): Promise<string> {
  const containers = await listContainers(engine, { [projectLabel]: currentProject() });
  return selectCluster(
    agentsAmong(containers).map(({ labels }) => labels[stackLabel]!),
    named,
  );
}

/** Whether `--cluster` may mean the cluster with this label. */
export function isCalled(label: string, named: string | undefined): boolean {
  return named === undefined || label === named || label.endsWith(`-${named}`);
}

export function selectCluster(running: readonly string[], named: string | undefined): string {
  const all = [...new Set(running)].sort();
  if (named !== undefined && all.includes(named)) return named;
  const matches = all.filter((cluster) => isCalled(cluster, named));
  const [first] = matches;
  if (first !== undefined && matches.length === 1) return first;
  if (all.length === 0) {
    throw new UserError(
      "No cluster of this program runs on the docker client's engine. Bring it up with `pulumi up`, or name its engine " +
        "in DOCKER_HOST.",
    );
  }
  const problem =
    named === undefined
      ? "Several clusters of this program run here"
      : `--cluster is ${JSON.stringify(named)}`;
  throw new UserError(`${problem}; name one of ${all.join(", ")} with \`--cluster NAME\`.`);
}

/** The name that all commands accept for a member of the stack: `web-1` for `serf-dev-web-1`, with or without a suffix. */
export function shortNameOf(stack: string, member: string): string {
  const prefix = `${namesOf(currentProject(), stack).prefix}-`;
  return withoutSuffix(member.startsWith(prefix) ? member.slice(prefix.length) : member);
}

/** A container of a member or of its app. */
export interface StackContainer extends FoundContainer {
  /** The display name: `web-1` is a member, `web-1 app` its app instance, `web release` the `release` command. */
  readonly title: string;
  readonly isApp: boolean;
}

/**
 * The containers of a stack's members and apps, by their titles.
 *
 * @param wanted the names of groups, such as `web`, and of members, such as `web-1` or `serf-dev-web-1`. Default: all.
 */
export async function stackContainers(
  { stack, engines }: Stack,
  wanted: readonly string[] = [],
): Promise<StackContainer[]> {
  const labels = labelsOf(currentProject(), stack);
  const found = await listOnEach(engines, (engine) => listContainers(engine, labels));
  const containers = found.flatMap((container): StackContainer[] => {
    const { name, labels } = container;
    const { [roleLabel]: role, [groupLabel]: group, [memberLabel]: member = name } = labels;
    if (group === undefined) return [];
    const isRelease = role === releaseRole;
    const isApp = isAppRole(role);
    const shortName = isRelease ? group : shortNameOf(stack, member);
    const isWanted = wanted.some((typed) => [shortName, group].includes(shortNameOf(stack, typed)));
    if (wanted.length > 0 && !isWanted) return [];
    const title = isRelease ? `${shortName} release` : isApp ? `${shortName} app` : shortName;
    return [{ ...container, isApp, title }];
  });
  return containers.sort((a, b) => compareNames(a.title, b.title));
}
