import { ownFolder } from "../host/projectFiles.ts";

/** What is valid in the names of Docker and Serf. */
export const allowedStackNames =
  "lower-case letters, digits and dashes, beginning and ending with a letter or a digit, at most 40 characters";

export function isStackName(stack: string): boolean {
  return /^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$/.test(stack);
}

/** A text of the user's in the form that names on an engine can have. */
export function namePart(text: string): string {
  return text
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, "-")
    .replace(/^-|-$/g, "");
}

/**
 * The names of everything that a stack creates on the engine and on the host. They differ between stacks, so that several
 * stacks can share an engine, and never change during a stack's life, since a member's name is its identity in Serf.
 */
export function namesOf(project: string, stack: string) {
  const prefix = `${project}-${stack}`;
  return {
    /** The first part of every other name. */
    prefix,
    network: prefix,
    /** The groups' configurations, and the agents' data, which outlives their containers. */
    volumes: { config: `${prefix}-config`, data: `${prefix}-data` },
    /** Nothing mounts this volume: its labels carry the lease. */
    lease: `${prefix}-lease`,
    seed: `${prefix}-seed`,
    /** The member name of the host's agent. */
    host: `${prefix}-host`,
    /** The container that starts jobs, where there is one engine. */
    clock: `${prefix}-clock`,
    /** The folder of the files of the host's agent, relative to the project. */
    hostAgentDir: `${ownFolder}/host/${stack}`,
  };
}

export type Names = Readonly<ReturnType<typeof namesOf>>;
export type VolumeNames = Readonly<Names["volumes"]>;

/** The name of a group's joiner. The index starts at 1. */
export function joinerName(prefix: string, group: string, index: number): string {
  return `${prefix}-${joinerId(group, index)}`;
}

/** The name of a joiner's resource, for example `web-2`. */
export function joinerId(group: string, index: number): string {
  return `${group}-${index}`;
}

/** The name of the resource of a group's proxy. A group that moves to another network has two for a while. */
export function proxyId(group: string, network: string | undefined): string {
  return `${group}${network === undefined ? "" : `.${network}`}-proxy`;
}

/** The name of the command that runs before the containers of a member or an app are created. */
export function preparationName(resource: string): string {
  return `${resource}-preparation`;
}

const departure = "-departure";

/** The name of the resource that lets a joiner leave in turn, by that of the joiner's. */
export function leaveResourceName(joiner: string): string {
  return `${joiner}${departure}`;
}

/** The joiner that a resource lets leave; undefined if it is another resource. */
export function leavingJoinerOf(resource: string): string | undefined {
  return resource.endsWith(departure) ? resource.slice(0, -departure.length) : undefined;
}

/** The member name of the agent of an engine's host, where there are several engines. */
export function engineHostName(prefix: string, engine: string): string {
  return `${prefix}-host-${engine}`;
}

/** The name of the service whose tasks are a group's agents, where Swarm runs them. */
export function serviceName(prefix: string, group: string): string {
  return `${prefix}-${group}`;
}

/** The name of a task's member and container, which docker/task uses as well. Its place is its slot, or else its node. */
export function taskName(service: string, place: string | number, task: string): string {
  return `${service}.${place}.${task}`;
}

/** The place that a task's member has in its service: its name without the last part, the ID of the task. */
export function placeOf({ name }: { readonly name: string }): string {
  return name.replace(/\.[^.]*$/, "");
}

/** The name of a resource that each engine has; undefined: the only one. */
export function nameOn(engine: { readonly name: string } | undefined, name: string): string {
  return engine === undefined ? name : `${name}-${engine.name}`;
}

/** The volumes on an engine; undefined: on the only one. */
export function volumesOn({ config, data }: VolumeNames, engine: string | undefined): VolumeNames {
  if (engine === undefined) return { config, data };
  return { config: `${config}-${engine}`, data: `${data}-${engine}` };
}

/** The tag is known before the build, so that a preview can show it. */
export function imageName(prefix: string, contentHash: string): string {
  return `${prefix}:${contentHash}`;
}

/** What the tag of the group proxies' image begins with. No group can have this name. */
export const proxyImage = "group.proxy";

/** Whether an image was built for an app: its tag then begins with the group, and the balancer is no group with an app. */
export function isAppImage(prefix: string, image: string): boolean {
  const [, group] = /^(.+)-[0-9a-f]{12}$/.exec(image.slice(prefix.length + 1)) ?? [];
  return (
    image.startsWith(`${prefix}:`) &&
    group !== undefined &&
    !["balancer", proxyImage].includes(group)
  );
}

/** The project's name in Pulumi.yaml, the first part of every name and configuration key. */
export const project = "serf";
