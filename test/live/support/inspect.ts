/** Reads what a stack has on the Docker engine, through the Docker client and not through the project's own code. */
import { readdirSync, readFileSync } from "node:fs";
import { labelFilters, labelsOf } from "../../../lib/naming/labels.ts";
import type { Member } from "../../../lib/serf/members.ts";
import { docker } from "../../support/docker.ts";
import { parseMembers } from "./serfMembers.ts";

/** The members as the agent in a container sees them. */
export async function membersIn(container: string): Promise<Member[]> {
  return parseMembers(await docker(["exec", container, "serf", "members", "-format=json"]));
}

/** The names of the members with a status. */
export function withStatus(members: readonly Member[], status: Member["status"]): string[] {
  return members.filter((member) => member.status === status).map(({ name }) => name);
}

/** The IDs of a stack's containers by name, including stopped ones. */
export async function containersOf(stack: string): Promise<Record<string, string>> {
  const filters = labelFilters(labelsOf("serf", stack));
  const format = ["--no-trunc", "--format", "{{.Names}} {{.ID}}"];
  const lines = (await docker(["ps", "--all", ...filters, ...format])).split("\n").filter(Boolean);
  return Object.fromEntries(lines.map((line) => line.split(" ") as [string, string]));
}

/**
 * The IDs of a stack's running containers with more labels, such as `{ role: "app", group: "web" }`, sorted.
 *
 * @param options of `docker ps`: `--all`, or `--format` with what is wanted instead of the IDs.
 */
export async function containersWith(
  stack: string,
  labels: Readonly<Record<string, string>>,
  ...options: readonly string[]
): Promise<string[]> {
  const filters = Object.entries({ stack, ...labels }).flatMap(([name, value]) => [
    "--filter",
    `label=serf.${name}=${value}`,
  ]);
  const found = await docker(["ps", "--format", "{{.ID}}", ...filters, ...options]);
  return found.split("\n").filter(Boolean).sort();
}

/** The pid on the host of a container's agent, a child of the container's first process. */
export async function agentPid(container: string): Promise<number> {
  const first = await fieldOf(container, "State.Pid");
  // Any of its threads may have started the agent.
  const children = readdirSync(`/proc/${first}/task`).map((thread) =>
    readFileSync(`/proc/${first}/task/${thread}/children`, "utf8"),
  );
  return Math.min(...children.join("").split(" ").filter(Boolean).map(Number));
}

/** A container's addresses, one for each of its networks. */
export async function addressesOf(container: string): Promise<string[]> {
  const format = "{{range .NetworkSettings.Networks}}{{.IPAddress}} {{end}}";
  return (await docker(["inspect", "--format", format, container])).trim().split(" ");
}

/** A field of a container, by its path in the `docker inspect` output. */
export async function fieldOf(container: string, path: string): Promise<string> {
  return (await docker(["inspect", "--format", `{{.${path}}}`, container])).trim();
}

/**
 * Everything on the engine with the stack's labels or one of its names. The prefix of a name is not enough, since one
 * stack's name may begin with another's.
 */
export async function remainsOf(stack: string): Promise<string[]> {
  const filters = labelFilters(labelsOf("serf", stack));
  const named = `^/serf-${stack}(-(seed|host|[a-z]+-[0-9]+))?$`;
  const lists = await Promise.all([
    docker(["ps", "--all", ...filters, "--format", "container {{.Names}}"]),
    docker(["network", "ls", ...filters, "--format", "network {{.Name}}"]),
    docker(["volume", "ls", ...filters, "--format", "volume {{.Name}}"]),
    docker(["image", "ls", "--all", ...filters, "--format", "image {{.Repository}} {{.ID}}"]),
    docker(["ps", "--all", "--filter", `name=${named}`, "--format", "named {{.Names}}"]),
    docker(["image", "ls", `serf-${stack}`, "--format", "named image {{.Repository}}:{{.Tag}}"]),
  ]);
  return lists.flatMap((list) => list.split("\n").filter(Boolean));
}
