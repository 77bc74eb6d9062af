import { createHash } from "node:crypto";
import { ownFolder } from "../pulumi/ownFolder.ts";
import { type Labels, projectLabel, stackLabel } from "./labels.ts";

/** The characters that are valid in both Docker and Serf names. */
export const allowedStackNames =
  "lower-case letters, digits and dashes, beginning and ending with a letter or a digit, at most 40 characters";

export function isStackName(stack: string): boolean {
  return /^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$/.test(stack);
}

/** Converts a user-supplied string to a form that is valid in Docker object names. */
export function namePart(text: string): string {
  return text
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, "-")
    .replace(/^-|-$/g, "");
}

/** The value of the stack label for a cluster that is a component of a Pulumi program. */
export function clusterLabel(stack: string, cluster: string): string {
  return `${namePart(stack)}-${namePart(cluster)}`;
}

// The resource names of the ownership record and of the job scheduler.
export const ownershipId = "lease";
export const schedulerId = "clock";

/**
 * The names of everything that a stack creates on the engine and on the host. They differ between stacks, so that
 * several stacks can share an engine, and never change during a stack's life, since a member's name is its identity in
 * Serf.
 */
export function namesOf(project: string, stack: string) {
  const prefix = `${project}-${stack}`;
  return {
    /** The first part of every other name. */
    prefix,
    network: prefix,
    /** The groups' configurations, and the agents' data, which outlives their containers. */
    volumes: { config: `${prefix}-config`, data: `${prefix}-data` },
    /** Nothing mounts this volume: its labels hold the ownership record. */
    ownership: `${prefix}-${ownershipId}`,
    seed: `${prefix}-seed`,
    /** The member name of the host agent. */
    host: `${prefix}-host`,
    /** The job scheduler's container in a single-engine stack. */
    scheduler: `${prefix}-${schedulerId}`,
    /** The folder of the host agent's files, relative to the project. */
    hostAgentDir: `${ownFolder}/host/${stack}`,
  };
}

export function namesFromLabels(labels: Labels): Names {
  return namesOf(labels[projectLabel], labels[stackLabel]);
}

export type Names = Readonly<ReturnType<typeof namesOf>>;

/**
 * The volume with the data folder of one agent beside a workload. The dots keep it from reading as a group's data,
 * which has a number between dashes.
 */
export function workloadAgentVolume({ data }: VolumeNames, hostname: string): string {
  return `${data}.${hostname.replaceAll("-", ".")}`;
}

/** Like the data folders of other members, these volumes last as long as the stack, and so are not resources of their members. */
export function isWorkloadAgentVolume(
  labels: Labels,
  volume: string,
  engine: string | undefined,
): boolean {
  return volume.startsWith(
    workloadAgentVolume(volumesOn(namesFromLabels(labels).volumes, engine), ""),
  );
}

export type VolumeNames = Readonly<Names["volumes"]>;

/** The name of a group's joiner. The index starts at 1. */
export function joinerName(prefix: string, group: string, index: number): string {
  return `${prefix}-${joinerId(group, index)}`;
}

/** The name of a joiner's resource, for example `web-2`. */
export function joinerId(group: string, index: number): string {
  return `${group}-${index}`;
}

/** The resource name of an app's container, given that of the member beside which it runs. */
export function instanceResource(member: string): string {
  return `${member}-app`;
}

/** The resource name of a group's proxy. A group that moves to another network briefly has two proxies. */
export function proxyId(group: string, network: string | undefined): string {
  return `${group}${network === undefined ? "" : `.${network}`}-proxy`;
}

/** The name of the command that runs before the containers of a member or an app are created. */
export function preparationName(resource: string): string {
  return `${resource}-preparation`;
}

/** The name of the command whose deletion makes a joiner leave, given the joiner's resource name. */
export function leaveResourceName(joiner: string): string {
  return `${joiner}-departure`;
}

/** The name of the command whose deletion announces that a joiner is being replaced, given the joiner's resource name. */
export function stopResourceName(joiner: string): string {
  return `${joiner}-pre-stop`;
}

/** The member name of an engine's host agent, if the stack has several engines. */
export function engineHostName(prefix: string, engine: string): string {
  return `${prefix}-host-${engine}`;
}

/**
 * What follows the container's name in the name of an advertised member. Stacks on different machines may have the same
 * name, and Serf shuts one of two members with the same name down. No two stacks have the same address and port.
 */
export function memberSuffix(prefix: string, address: string, firstPort: number): string {
  const hash = createHash("sha256").update(`${prefix} ${address}:${firstPort}`).digest("hex");
  // With the letter, the member's name is a valid host name.
  return `.s${hash.slice(0, 6)}`;
}

/** A member's name without its {@link memberSuffix}, if it has one. */
export function withoutSuffix(memberName: string): string {
  return memberName.replace(/\.s[\da-f]{6}$/, "");
}

/** The name of the Swarm service whose tasks are a group's agents. */
export function serviceName(prefix: string, group: string): string {
  return `${prefix}-${group}`;
}

/** The resource name of the Swarm service whose tasks are the instances of a group's app. */
export function appServiceName(prefix: string, group: string): string {
  return `${prefix}-${group}-app`;
}

/** The name of a task's member and container. docker/member/task.go builds the same name. */
export function taskName(service: string, slotOrNode: string | number, task: string): string {
  return `${service}.${slotOrNode}.${task}`;
}

/** A task's stable name within its service: the member name without its last part, the task ID. */
export function stableTaskName({ name }: { readonly name: string }): string {
  return name.replace(/\.[^.]*$/, "");
}

/** The name of a per-engine resource. `engine` is undefined in a single-engine stack. */
export function perEngineName(engine: { readonly name: string | undefined }, name: string): string {
  return engine.name === undefined ? name : `${name}-${engine.name}`;
}

/** The volume names on an engine. `engine` is undefined in a single-engine stack. */
export function volumesOn({ config, data }: VolumeNames, engine: string | undefined): VolumeNames {
  if (engine === undefined) return { config, data };
  return { config: `${config}-${engine}`, data: `${data}-${engine}` };
}

/** The tag is known before the build, so that a preview can show it. */
export function imageName(prefix: string, contentHash: string): string {
  return `${prefix}:${contentHash}`;
}

/** The tag prefix of the group proxy image. No group can have this name. */
export const proxyImage = "group.proxy";

/** The tag prefixes of the user's image of a workload, and of that image with Serf. No group has a dot in its name. */
export function workloadImageTags(group: string) {
  return { base: `${group}.base`, member: `${group}.workload` };
}

/** Whether an image was built for an app: its tag then starts with a group name other than the balancer's. */
export function isAppImage(prefix: string, image: string): boolean {
  const [, group] = /^([^.]+)-[0-9a-f]{12}$/.exec(image.slice(prefix.length + 1)) ?? [];
  return image.startsWith(`${prefix}:`) && group !== undefined && group !== "balancer";
}

/** The project's name in Pulumi.yaml, the first part of every name and configuration key. */
export const project = "serf";

/** The program in every member's container that does what Serf itself does not; see docker/member. */
export const memberProgram = "/usr/local/libexec/serf-member";
