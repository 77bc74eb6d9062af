/** Changes of who reaches the cluster and what it may do. A list of replaced members does not show them. */
import { hostNetwork } from "../cluster/containers/description.ts";
import { isMap } from "../system/json.ts";
import {
  groupLabel,
  isAppRole,
  gossipPortLabel,
  labelsIn,
  memberNameLabel,
  roleLabel,
  workloadLabel,
} from "../naming/labels.ts";
import { containerType, hostAgentType, labelIn, type Outputs } from "../naming/resourceTypes.ts";
import { table } from "../settings/table.ts";
import { changedSettings, factsOf } from "./facts.ts";
import {
  actionOf,
  dockerNameOf,
  inputsOf,
  isHidden,
  type Preview,
  type PreviewStep,
  typeOf,
} from "./preview.ts";

interface Change {
  readonly name: string;
  /** Empty for a new resource, as `after` is for a deleted one. */
  readonly before: Outputs;
  readonly after: Outputs;
}

export function cautionsOf(preview: Preview): string[] {
  const changes = (preview.steps ?? []).flatMap(changeOf);
  return [
    ...factsOf(preview, "engineAddress").map(
      ({ setting, before, after }) =>
        `${setting} changes from ${before} to ${after}, and this preview has contacted neither. If that is another Docker ` +
        "engine, `up` refuses the change while the cluster runs on the previous one, and otherwise creates everything " +
        "again, without its data.",
    ),
    ...factsOf(preview, "encryption").map(({ isOn, isDeployed }) => {
      const effect = isOn
        ? "encryptGossip becomes true: peers without the gossip key are cut off."
        : "encryptGossip is false: gossip is not encrypted, so whoever reaches a member's port can join, read all tags and send events.";
      const refusal = " `up` refuses that change while members run; destroy the stack first.";
      return effect + (isDeployed ? refusal : "");
    }),
    ...changedSettings(preview).flatMap(({ setting }) =>
      setting === "swarm" ? `swarm changes: ${table.swarm.change}.` : [],
    ),
    ...openedPorts(changes),
    ...openedWorkloads(changes),
    ...renamedMembers(changes),
    ...new Set(changes.flatMap(rootUser)),
  ];
}

/** A step of a container, or of the host agent's process. */
function changeOf(step: PreviewStep): Change[] {
  const type = typeOf(step);
  if (![containerType, hostAgentType].includes(type) || !actionOf(step)) return [];
  const after = step.newState ? inputsOf(step) : {};
  const before = step.op === "same" ? after : (step.oldState?.inputs ?? {});
  return [{ name: dockerNameOf(step), before, after }];
}

/** The host's ports that no resource had on an address other than loopback, and that one has now. */
function openedPorts(changes: readonly Change[]): string[] {
  const wereOpen = new Set(changes.flatMap(({ before }) => publicPorts(before)).map(String));
  const opened = changes
    .flatMap(({ after }) => publicPorts(after))
    .filter((port) => !wereOpen.has(String(port)));
  return [...Map.groupBy(opened, ([address]) => address)].map(([address, ports]) => {
    const numbers = [...new Set(ports.map(([, port]) => port))].sort((a, b) => a - b);
    const [first, last] = [numbers[0]!, numbers.at(-1)!];
    const list =
      numbers.length > maxNamedPorts
        ? `${numbers.length} ports from ${first} to ${last}`
        : `${numbers.length === 1 ? "port" : "ports"} ${numbers.join(", ")}`;
    return `Other machines can newly reach the host's ${list} at ${address}.`;
  });
}

/** The numbers of those ports do not show which of them lead to a program of the user's. */
function openedWorkloads(changes: readonly Change[]): string[] {
  // See lib/cluster/plan/advertised.ts.
  const isOpen = (inputs: Outputs) =>
    labelIn(inputs, workloadLabel) !== undefined &&
    memberNameIn(inputs) !== undefined &&
    publicPorts(inputs).some(([, port]) => port === Number(labelIn(inputs, gossipPortLabel)) + 1);
  const groupsWith = (side: "before" | "after") =>
    new Set(
      changes
        .filter((change) => isOpen(change[side]))
        .map((change) => labelIn(change[side], groupLabel)!),
    );
  return [...groupsWith("after").difference(groupsWith("before"))].map(
    (group) => `That includes the port of the workload ${group}, which has advertisePort.`,
  );
}

/** Ports beyond this number are counted instead of named. */
const maxNamedPorts = 8;

function publicPorts(inputs: Outputs): [address: string, port: number, protocol: unknown][] {
  const { ports } = inputs;
  const published = Array.isArray(ports) ? ports.filter(isMap) : [];
  return [...published, ...hostAgentPorts(inputs)].flatMap(({ ip, external, protocol }) =>
    typeof ip === "string" && !isHidden(ip) && !/^(127\.|::1$)/.test(ip) && Number(external) > 0
      ? [[ip, Number(external), protocol]]
      : [],
  );
}

/** An advertised host agent publishes no port, but listens on the host itself. */
function hostAgentPorts(inputs: Outputs): Outputs[] {
  const { networkMode, command, address, port } = inputs;
  if (memberNameIn(inputs) === undefined) return [];
  if (networkMode !== hostNetwork) return [{ ip: address, external: port, protocol: "tcp" }];
  const [, ip, external] = /-bind=([\d.]+):(\d+)/.exec(JSON.stringify(command)) ?? [];
  return [{ ip, external, protocol: "tcp" }];
}

function renamedMembers(changes: readonly Change[]): string[] {
  const renamed = changes.flatMap(({ name, before, after }) => {
    if (before["name"] === undefined || after["name"] === undefined) return [];
    const [from, to] = [before, after].map((inputs) => memberNameIn(inputs) ?? name);
    return from === to || [from, to].some(isHidden) ? [] : `${from!} becomes ${to!}`;
  });
  if (renamed.length === 0) return [];
  const subject = renamed.length === 1 ? "1 member gets" : `${renamed.length} members get`;
  return [
    `${subject} another name in Serf, which handlers, queries and peers see: ${renamed[0]!}.`,
  ];
}

function memberNameIn({ advertised, labels }: Outputs): string | undefined {
  return isMap(advertised)
    ? String(advertised["memberName"])
    : labelsIn(labels).get(memberNameLabel);
}

/** The provider does not report a `user` that is removed. */
function rootUser({ before, after }: Change): string[] {
  const [from, to] = [before["user"], after["user"]];
  const isRoot = (user: unknown) => typeof user === "string" && /^(root|[+-]?0+)(:|$)/.test(user);
  const labels = labelsIn(after["labels"]);
  const isOfWorkload = labels.has(workloadLabel);
  if (before["labels"] === undefined || !(isOfWorkload || isAppRole(labels.get(roleLabel))))
    return [];
  const kind = isOfWorkload ? "workload" : "app";
  const setting = `groups.${labels.get(groupLabel) ?? ""}.${kind}.user`;
  if (isRoot(from) || from === to || isHidden(from)) return [];
  if (isRoot(to)) return [`${setting} becomes ${String(to)}: the ${kind} runs as root.`];
  if (to !== undefined) return [];
  return [
    `${setting} is removed: instead of ${String(from)}, the ${kind} runs as root, unless its image names another user.`,
  ];
}
