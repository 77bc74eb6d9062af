import type { EngineError } from "../docker/api.ts";
import type { Engine } from "../docker/engine.ts";
import type { FoundContainer } from "../docker/found.ts";
import { inspect } from "../docker/inventory.ts";
import { reportedData, isScratch } from "../docker/mounts.ts";
import { startContainer } from "../docker/requests.ts";
import type { Restarts } from "../docker/restarts.ts";
import { requestThroughTunnel, connectFrom, ConnectionError } from "../docker/tunnel.ts";
import { groupLabel, memberLabel } from "../naming/labels.ts";
import type { App } from "../settings/apps/app.ts";
import { mainHost } from "../settings/apps/routes.ts";
import { anyHost } from "./balancer/backends.ts";
import { type HealthCommand, healthCommandOf } from "./healthCommand.ts";
import { describeStatus } from "./reasonPhrases.ts";

/** An instance of an app and its container. */
export interface InstanceContainer {
  /** For example `web-1`. */
  readonly id: string;
  /** The member beside which the instance runs. This is also the name of the member's container. */
  readonly member: string;
  /** The container's ID on the engine. */
  readonly container: string;
  readonly engine: Engine;
}

export function instanceIn({ id: container, engine, labels }: FoundContainer): InstanceContainer {
  const member = labels[memberLabel] ?? container;
  const id = member.slice(Math.max(0, member.lastIndexOf(`${labels[groupLabel]!}-`)));
  return { id, member, container, engine };
}

/** Docker's default, in seconds. */
const defaultStopTimeout = 10;

/** The inspected state of an instance's container. */
export interface InstanceState extends Restarts {
  /** The `id` with which the program has declared it. */
  readonly hostname: string;
  /** The ID of its image. */
  readonly image: string;
  /** Also while it is paused, and while Docker waits to restart it. */
  readonly isRunning: boolean;
  readonly isPaused: boolean;
  readonly restartsAlways: boolean;
  /** In milliseconds by the Docker host's clock, like `startedAt`. */
  readonly createdAt: number;
  /** When its last run ended. */
  readonly finishedAt: number;
  /** The exit code of the last run, if the container is not running. */
  readonly exitCode: number;
  /** The IP address on its network; empty if the container is not running. */
  readonly address: string;
  /** The name of that network. */
  readonly network: string;
  /** The names of the volumes that no other container may use while it runs. */
  readonly volumes: readonly string[];
  /** The names of the volumes and host folders that hold its data. */
  readonly data: readonly string[];
  /** Where those are mounted. */
  readonly dataFolders: readonly string[];
  /** In seconds. */
  readonly stopTimeout: number;
  /** Undefined if it has none. */
  readonly healthCommand: HealthCommand | undefined;
  /** Whether Docker's last runs of that command have failed. */
  readonly isReportedUnhealthy: boolean;
}

/** @param shared the names of volumes that do not count, since several containers may use them at the same time. */
export async function instanceState(
  engine: Engine,
  container: string,
  shared: readonly string[] = [],
): Promise<InstanceState> {
  const { Image, Created, State, RestartCount, Config, HostConfig, NetworkSettings, Mounts } =
    await inspect(engine, container);
  const lasting = Mounts.filter(
    ({ Name = "", Destination }) =>
      !isScratch({ name: Name, path: Destination }, Config.Labels ?? {}),
  );
  const [network = "", endpoint] = Object.entries(NetworkSettings.Networks ?? {})[0] ?? [];
  return {
    hostname: Config.Hostname,
    image: Image,
    isRunning: State.Running,
    isPaused: State.Status === "paused",
    isRestarting: State.Status === "restarting",
    restarts: RestartCount,
    restartsAlways: HostConfig.RestartPolicy.Name === "always",
    createdAt: Date.parse(Created),
    startedAt: Date.parse(State.StartedAt),
    finishedAt: Date.parse(State.FinishedAt),
    exitCode: State.ExitCode,
    address: endpoint?.IPAddress ?? "",
    network,
    volumes: lasting.flatMap(({ Type, Name = "" }) =>
      Type !== "volume" || shared.includes(Name) ? [] : [Name],
    ),
    data: reportedData(lasting).map(({ name }) => name),
    dataFolders: reportedData(lasting).map(({ path }) => path),
    stopTimeout: Config.StopTimeout ?? defaultStopTimeout,
    healthCommand: healthCommandOf(Config.Healthcheck, Config),
    isReportedUnhealthy: State.Health?.Status === "unhealthy",
  };
}

/** The name that Docker's DNS gives every container: the beginning of its ID. */
export function dnsName(container: string): string {
  return container.slice(0, 12);
}

/**
 * Starts a container, unless it runs.
 *
 * @param setting the path of the app's setting, for error messages.
 */
export async function startAppContainer(
  engine: Engine,
  container: string,
  setting: string,
): Promise<void> {
  try {
    await startContainer(engine, container);
  } catch (error) {
    const [, program, reason] =
      /exec: "(.*?)": (.*?)(: unknown)?$/.exec((error as EngineError).reason) ?? [];
    if (program === undefined) throw error;
    throw new Error(`${setting}: the image cannot run ${program}: ${reason!}`, { cause: error });
  }
}

// Health checks, which run from inside the cluster's network.

/** The health check of an app. */
export interface AppCheck {
  readonly port: number;
  /** Default: the app only has to accept connections. */
  readonly path?: string | undefined;
  /** The request's Host header. Default: {@link anyHost}. */
  readonly host?: string | undefined;
}

/** @returns undefined for an app without a port, which must only run. */
export function checkOf(app: App): AppCheck | undefined {
  const { port, check: path } = app;
  return port === undefined ? undefined : { port, path, host: mainHost(app) };
}

/** Response timeout in milliseconds. */
const responseTimeout = 5000;

/** A status line is far shorter. */
const maxLineLength = 8192;

/**
 * Sends the same health check request as HAProxy, from a container on the same network.
 *
 * @param from the container of a member.
 * @returns undefined if the check passes, otherwise a description of the failure.
 */
export async function probeApp(
  engine: Engine,
  address: string,
  { port, path, host = anyHost }: AppCheck,
  from: string,
): Promise<string | undefined> {
  try {
    const connection = await connectFrom(engine, from, address, port);
    if (path === undefined) return void connection.destroy();
    const request = `GET ${path} HTTP/1.1\r\nhost: ${host}\r\nconnection: close\r\n\r\n`;
    const hasLine = (response: Buffer) =>
      response.includes("\n") || response.length > maxLineLength;
    const response = await requestThroughTunnel(connection, request, responseTimeout, hasLine);
    return response.length === 0
      ? "does not answer"
      : statusFailure(String(response).split("\n")[0]!);
  } catch (error) {
    return error instanceof ConnectionError
      ? `does not answer: ${error.message}`
      : "does not answer";
  }
}

/** Describes the failure in an HTTP status line; undefined for a status below 400. */
export function statusFailure(line: string): string | undefined {
  const [, status, reason] = /^HTTP\/\d\.\d (\d{3}) ?(.*?)\r?\n?$/.exec(line) ?? [];
  if (status === undefined) return "does not answer by HTTP";
  return Number(status) < 400 ? undefined : `answers with ${describeStatus(status, reason!)}`;
}
