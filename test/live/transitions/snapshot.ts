/** What a cluster is at one moment, read from Docker and from inside its containers. */
import { existsSync, readFileSync } from "node:fs";
import { listOnEach } from "../../../lib/docker/engine.ts";
import { readConfigVolume } from "../../../lib/cluster/containers/configVolume.ts";
import { execute } from "../../../lib/docker/exec.ts";
import type { FoundContainer, InspectedContainer } from "../../../lib/docker/found.ts";
import { listContainers, listNetworks } from "../../../lib/docker/inventory.ts";
import { inspectIfExists } from "../../../lib/docker/requests.ts";
import { isAgentRole, labelsOf, taskLabel } from "../../../lib/naming/labels.ts";
import { startTimeOf } from "../../../lib/system/startTime.mjs";
import { parseMembers } from "../support/serfMembers.ts";
import { renderedFile, stackName } from "./baseStack.ts";
import type { Deployment } from "./modes/deployment.ts";

/** A container, or the process of the host agent. */
export interface Unit {
  /** Changes when it is replaced. */
  readonly id: string;
  readonly role: string;
  readonly group: string;
  readonly isRunning: boolean;
  /** What it has and says, by subject. Empty unless it runs. */
  readonly report: Readonly<Record<string, string>>;
  readonly container?: FoundContainer;
  readonly inspected?: InspectedContainer;
}

export interface Snapshot {
  /** By a name that a replacement keeps. */
  readonly members: ReadonlyMap<string, Unit>;
  /** Apps, jobs and our own containers. */
  readonly others: ReadonlyMap<string, Unit>;
  /** The IDs of the containers of the program's other clusters. */
  readonly neighbours: readonly string[];
  /** The files of the configuration volume, by engine and name. */
  readonly files: ReadonlyMap<string, string>;
  /** The tags of the members that the seed sees alive. */
  readonly alive: ReadonlyMap<string, Readonly<Record<string, string>>>;
  readonly networks: readonly string[];
}

/** The name of a container, without what changes with each task of a service or instance of an app. */
export function stableName(name: string, labels: Readonly<Record<string, string>>): string {
  if (taskLabel in labels && labels["serf.role"] === "app")
    return `app of ${labels["serf.group"]!}.${name.split(".")[1]!}`;
  if (taskLabel in labels) return name.replace(/\.[^.]*$/, "");
  if (["app", "job"].includes(labels["serf.role"]!))
    return `${labels["serf.role"]!} of ${labels["serf.member"] ?? labels["serf.group"]!}`;
  return name;
}

/** @param asksHandlers whether to find out which handlers run, which a fingerprint needs. */
export async function takeSnapshot(
  deployment: Deployment,
  asksHandlers = false,
): Promise<Snapshot> {
  const { engines, project, clusters } = deployment.setup;
  const [own, ...neighbours] = await Promise.all(
    clusters.map((cluster) =>
      listOnEach(engines, (on) => listContainers(on, labelsOf(project, cluster))),
    ),
  );
  const units = new Map<string, Unit>();
  const lasting = own!
    .filter(isLasting)
    .toSorted((a, b) => Number(b.isRunning) - Number(a.isRunning));
  for (const unit of await Promise.all(lasting.map((found) => readUnit(found, asksHandlers)))) {
    const name = stableName(unit.container!.name, unit.container!.labels);
    units.set(units.has(name) ? `another ${name}` : name, unit);
  }
  const host = readHostProcess(deployment);
  if (host) units.set(`serf-${stackName}-host`, host);
  const running = lasting.filter(
    ({ isRunning, labels }) => isRunning && isAgentRole(labels["serf.role"]),
  );
  const networks = await listNetworks(engines[0]);
  return {
    members: new Map([...units].filter(([, { role }]) => isAgentRole(role))),
    others: new Map([...units].filter(([, { role }]) => !isAgentRole(role))),
    neighbours: neighbours
      .flat()
      .filter(({ isRunning }) => isRunning)
      .map(({ id }) => id)
      .sort(),
    files: await readFiles(running),
    alive: await readAlive(running.find(({ labels }) => labels["serf.role"] === "seed")),
    networks: networks
      .filter(({ labels }) => labels["serf.stack"] === clusters[0])
      .map(({ name }) => name),
  };
}

/** Swarm keeps the containers of its previous tasks, and the container of a `release` command has only its log. */
function isLasting({ labels, isRunning }: FoundContainer): boolean {
  return taskLabel in labels ? isRunning : labels["serf.role"] !== "release";
}

/** Prints `SUBJECT:` and its value for each subject. */
const fileReport = `
  report() { subject=$1; shift; echo "== $subject"; "$@" 2> /dev/null; echo; }
  report "image" cat /srv/image
  report "files" cat /srv/file
  report "secret files" md5sum /run/secrets/*
  report "secret variables" sh -c "cat /proc/\\$(pidof -s httpd)/environ | tr '\\\\0' '\\\\n' | grep ^PASSWORD= | md5sum"`;

const memberReport = `${fileReport}
  data=/serf/data
  for folder in /var/lib/serf /var/cache/serf; do [ -d "$folder/$1" ] && data=$folder/$1; done
  report version cat "$data/version"
  report scripts sh -c 'md5sum /etc/serf/handlers/*'
  report configuration cat "/etc/serf/config/$2.json"
  report keys sh -c 'cat /run/serf/keyring /serf/keyring | tr -d " \\n"'
  report balancing cat /etc/serf/private/haproxy.json
  report count cat /run/serf/count
  report template cat ${renderedFile}
  report data cat /data/mark
  report agent serf info -format=json`;

/**
 * `serf info` has the handlers with which the agent has started. So the member sends itself two queries. Handlers run in
 * order, and every member has one for the second.
 */
const handlerReport = `
  mark=$(cat /proc/sys/kernel/random/uuid)
  self=$(serf info | sed -n 's/^.name = //p')
  for query in ping last; do serf query -node="$self" -timeout=1ms $query $mark > /dev/null; done
  for try in $(seq 200); do grep -qs $mark "$data/last" && break; sleep 0.1; done
  report "handles ping" sh -c "grep -qs $mark $data/ping && echo yes"`;

async function readUnit(container: FoundContainer, asksHandlers: boolean): Promise<Unit> {
  const { id, name, engine, isRunning, labels } = container;
  const { "serf.role": role = "", "serf.group": group = "" } = labels;
  const script = isAgentRole(role)
    ? memberReport + (asksHandlers ? handlerReport : "")
    : role === "app" && fileReport;
  const [inspected, printed] = await Promise.all([
    inspectIfExists(engine, id),
    // It may have crashed meanwhile, which an empty report shows.
    isRunning && script
      ? execute(engine, id, ["sh", "-c", script, "sh", name, group], 30_000).catch(() => "")
      : "",
  ]);
  return {
    id,
    role,
    group,
    isRunning,
    report: parseReport(printed),
    container,
    ...(inspected && { inspected }),
  };
}

function parseReport(printed: string): Unit["report"] {
  const sections = printed.split(/^== /m).slice(1);
  const { agent, ...report } = Object.fromEntries(
    sections.map((section) => [section.split("\n", 1)[0]!, section.replace(/.*\n/, "").trim()]),
  );
  // An agent that is leaving no longer answers.
  if (!agent?.startsWith("{")) return report;
  const { tags } = JSON.parse(agent) as { tags: object };
  return { ...report, tags: JSON.stringify(Object.entries(tags).sort()) };
}

function readHostProcess(deployment: Deployment): Unit | undefined {
  const file = deployment.path(`.serf/host/${stackName}/process.json`);
  if (!existsSync(file)) return undefined;
  const { pid } = JSON.parse(readFileSync(file, "utf8")) as { pid: number };
  if (startTimeOf(pid) === undefined) return undefined;
  return { id: String(pid), role: "host", group: "host", isRunning: true, report: {} };
}

async function readFiles(members: readonly FoundContainer[]): Promise<Snapshot["files"]> {
  const files = new Map<string, string>();
  // A task has only its own files, which are in its report.
  const readers = members.filter(({ labels }) => !(taskLabel in labels));
  for (const [engine, [reader]] of Map.groupBy(readers, ({ engine }) => engine))
    for (const [name, text] of await readConfigVolume(engine, reader!.id))
      files.set(`${engine.name ?? "volume"}/${name}`, text);
  return files;
}

async function readAlive(seed: FoundContainer | undefined): Promise<Snapshot["alive"]> {
  const command = ["serf", "members", "-format=json", "-status=alive"];
  const printed = seed && (await execute(seed.engine, seed.id, command, 30_000).catch(() => ""));
  const members = printed?.trim() ? parseMembers(printed) : [];
  return new Map(members.map(({ name, tags }) => [name, tags]));
}
