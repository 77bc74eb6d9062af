import type { FoundNetwork, Inventory, OtherStateObjects } from "../../docker/found.ts";
import { assignment, byUsage, destroyCommand, ownCommand } from "../../output/advice.ts";
import { wayToShare } from "../../pulumi/backend.ts";
import { type Labels, type Owner, owns, stackLabel, stateLabel } from "../../naming/labels.ts";
import { joinerNames } from "../../settings/groups.ts";
import { statesOf, describeOwner } from "../observe/leftovers.ts";
import type { MemberPlanInput } from "../plan/agents.ts";

type WantedNames = Pick<MemberPlanInput, "settings" | "names" | "extension">;

/**
 * Finds objects that have a name that the stack needs but do not belong to its state. They would be used, replaced
 * and removed as if they did, or make `up` fail halfway.
 */
export function takenNames(
  wanted: WantedNames & { readonly owner: Owner },
  found: Pick<Inventory, "foreign" | "networks"> & { readonly wantedImages: readonly string[] },
): string[] {
  const { settings, names, owner } = wanted;
  const { foreign, networks, wantedImages } = found;
  const { config, data } = names.volumes;
  return [
    ...nameConflicts(
      "the engine",
      "container",
      containerNames(wanted),
      foreign.containers,
      (name) => `rename it with \`docker rename ${name} NAME\`, remove it`,
    ),
    ...nameConflicts("the engine", "network", [names.network], foreignNetworks(owner, networks)),
    ...nameConflicts("the engine", "volume", [config, names.ownership], foreign.volumes),
    ...nameConflicts(
      "the engine",
      "volume",
      settings.retainData ? [] : [data],
      foreign.volumes,
      (name) =>
        `let the stack use and keep its data with ${assignment("retainData", true)}, ` +
        `remove it with \`docker volume rm ${name}\`, after ${destroyCommand()} if the stack runs on it`,
    ),
    ...nameConflicts("the engine", "image", [...new Set(wantedImages)], foreign.images),
  ];
}

/** Reports each wanted name that a foreign object has, with a remedy other than renaming the stack. */
export function nameConflicts(
  where: string,
  kind: string,
  wanted: readonly string[],
  found: readonly string[],
  adviceFor = (name: string) => `remove it with \`docker ${kind} rm ${name}\``,
): string[] {
  return wanted
    .filter((name) => found.includes(name))
    .map(
      (name) =>
        `${where} has ${kind === "image" ? "an" : "a"} ${kind} named ${name} that does not belong to this stack, which ` +
        `needs the name; ${adviceFor(name)}, or give the stack another name`,
    );
}

export function foreignNetworks(owner: Owner, networks: readonly FoundNetwork[]): string[] {
  return networks.filter((found) => !owns(owner, found)).map(({ name }) => name);
}

export function containerNames({ settings, names, extension }: WantedNames): string[] {
  const { groups, hostAgent, hostAgentIn } = settings;
  return [
    names.seed,
    ...joinerNames(groups, names.prefix),
    ...(hostAgent && hostAgentIn === "container" ? [names.host] : []),
    ...extension.containerNames,
  ];
}

/**
 * Reports other states of a stack with this name that use a wanted name. Any other error would only be a consequence.
 */
export function otherStateErrors(
  { [stackLabel]: stack }: Labels,
  { containers, networks, volumes }: OtherStateObjects,
  wanted: readonly string[],
): string[] {
  const conflicting = [...containers, ...networks].filter(({ name }) => wanted.includes(name));
  const identities = new Set(conflicting.map(({ labels }) => labels[stateLabel]));
  return statesOf([...containers, ...networks, ...volumes])
    .filter(({ identity }) => identities.has(identity))
    .map((state) => {
      const sharingAdvice =
        state.backend === undefined ? "" : `to work on that one, ${wayToShare(state.backend)}; or `;
      const found = `the engine has ${describeOwner(stack, state)}, which is not the current state`;
      return byUsage(
        `${found}; ${sharingAdvice}give yours another name, ${ownCommand("start", "--stack NAME")}, or, if that state is lost, remove what it ` +
          `has here with ${ownCommand("stop", `--stack ${stack}`)}`,
        `${found}: perhaps it is a stack or a cluster whose name differs from yours only in signs such as _ and -; ${sharingAdvice}give ` +
          "yours another name, or, if that state is lost, remove what it has here by hand",
      );
    });
}
