/**
 * A Docker engine in memory. A test adds objects to it, passes it to the code under test, and looks at the objects
 * again. `fakeEngine/api.ts` has the requests that it understands.
 */
import { hostname } from "node:os";
import type { Duplex } from "node:stream";
import { type EngineClient, EngineError, type EngineRequest } from "../../../lib/docker/api.ts";
import type { Engine } from "../../../lib/docker/engine.ts";
import type { FoundLabels } from "../../../lib/docker/found.ts";
import type { PathStat } from "../../../lib/docker/archive.ts";
import type { EngineImage } from "../../../lib/docker/images/pull.ts";
import { listedEngine } from "../../../lib/docker/storedEngines.ts";
import { onlyEngine } from "./engines.ts";
import { fakeClient } from "./fakeEngine/api.ts";

interface FakeFile {
  readonly content: string;
  readonly mode?: number | undefined;
  readonly gid?: number | undefined;
}

export interface FakeContainer {
  readonly id: string;
  readonly name: string;
  labels: FoundLabels;
  /** The name or the ID of its image. */
  image: string;
  state: "created" | "running" | "paused" | "restarting" | "exited";
  exitCode: number;
  /** Why the engine could not start it. */
  error: string;
  restarts: number;
  /** Default: long ago. */
  startedAt?: string;
  /** The end of its previous run. Default: long ago if it has exited, else never. */
  finishedAt?: string;
  /** As `docker ps` prints it. Default: years. */
  uptime?: string;
  env?: readonly string[];
  /** Default: the beginning of its ID. */
  hostname?: string;
  restartPolicy: string;
  /** Its address on each network, by the network's name. */
  addresses: Record<string, string>;
  /** The networks that it is attached to although they do not exist. */
  missingNetworks?: Set<string>;
  /** The names of its volumes, by mount point. */
  volumes: Record<string, string>;
  /** As an app's setting of that name. Default: none. */
  hostFolders?: Record<string, string>;
  /** The UDP ports that it publishes. Default: none. */
  udpPorts?: readonly number[];
  log: string;
  /** When the engine has read the log, in milliseconds. Default: before any time that is asked for. */
  loggedAt?: number;
  /** What its program does when the container starts. Default: it keeps running. */
  onStart?: () => void;
  /** Runs a command in it, and returns the output. An error is a command that fails. */
  run?: (command: readonly string[]) => string;
  /** Runs a command that keeps reading its input. */
  serve?: (command: readonly string[], stdio: Duplex) => void;
}

export interface FakeNetwork {
  readonly id: string;
  readonly name: string;
  readonly labels: FoundLabels;
  readonly subnet?: string;
}

export interface FakeVolume {
  createdAt?: string;
  readonly name: string;
  readonly labels: FoundLabels;
  /** By path within the volume. */
  readonly files: Map<string, FakeFile>;
}

export interface FakeImage {
  readonly id: string;
  names: readonly string[];
  /** As `repository@digest`. Default: no registry has it. */
  readonly digests?: readonly string[];
  readonly config: EngineImage["Config"];
  /** The contents of its files, by path. Default: none. */
  readonly files?: Readonly<Record<string, string>>;
  /** What the engine reports for some of them. Default: each is an executable file. */
  readonly stats?: Readonly<Record<string, Partial<PathStat>>>;
}

/** The fields of an image in which a user's container can start. */
export const startable = { config: { Cmd: ["serve"] }, files: { "/bin/serve": "", "/bin/sh": "" } };

/** A response for {@link FakeEngine.answers} that refuses the request. */
export function refusal(status: number, reason: string): (request: EngineRequest) => never {
  return ({ method, path }) => {
    throw new EngineError(`${method} ${path}`, reason, status);
  };
}

export class FakeEngine implements Engine {
  readonly name: Engine["name"];
  readonly address: Engine["address"];
  readonly source: Engine["source"];
  readonly variables: Engine["variables"];
  readonly client: EngineClient = fakeClient(this);

  containers: FakeContainer[] = [];
  networks: FakeNetwork[] = [];
  volumes: FakeVolume[] = [];
  images: FakeImage[] = [];
  hostname = hostname();
  version = "29.0.0";
  /** The N of its API version 1.N. */
  apiVersion = 52;
  /** The nodes of its Swarm, of which it is the first and a manager. Default: it is in none. */
  nodes: readonly { readonly name: string; readonly labels?: FoundLabels }[] = [];
  isDown = false;

  /** What it was asked, for example `POST /containers/web/stop?t=10`. */
  readonly requests: string[] = [];
  /** Responses that replace its own, by request without the query, for example `GET /nodes`. */
  readonly answers: Record<string, (request: EngineRequest) => unknown> = {};

  /** @param name its name in the setting `engines`. Default: it is the engine of a stack without that setting. */
  constructor(name?: string) {
    const like = name ? listedEngine({ name, host: `tcp://${name}.example:2375` }) : onlyEngine;
    this.name = name;
    this.address = like.address;
    this.source = like.source;
    this.variables = like.variables;
  }

  /** By default it runs, and its name is its ID too. */
  addContainer(name: string, fields: Partial<FakeContainer> = {}): FakeContainer {
    const container: FakeContainer = {
      id: name,
      name,
      labels: {},
      image: "image",
      addresses: {},
      volumes: {},
      log: "",
      state: "running",
      exitCode: 0,
      error: "",
      restarts: 0,
      restartPolicy: "no",
      ...fields,
    };
    for (const volume of Object.values(container.volumes)) this.addVolume(volume);
    this.containers.push(container);
    return container;
  }

  addNetwork(name: string, fields: Partial<FakeNetwork> = {}): void {
    this.networks.push({ id: name, name, labels: {}, ...fields });
  }

  /** As in Docker, a volume that exists stays as it is. */
  addVolume(name: string, labels: FoundLabels = {}): FakeVolume {
    const existing = this.volumes.find((volume) => volume.name === name);
    const volume = existing ?? { name, labels, files: new Map() };
    if (existing === undefined) this.volumes.push(volume);
    return volume;
  }

  addImage(id: string, fields: Partial<FakeImage> = {}): void {
    this.images.push({ id, names: [], config: {}, ...fields });
  }

  /** Its changes, which are the requests that do not only read. A claim on a lock counts only while it is there. */
  get changes(): string[] {
    return [
      ...this.requests.filter((request) => !/^(GET|HEAD) |\/exec\b|serf-lock-/.test(request)),
      ...this.volumes.map(({ name }) => name).filter((name) => name.startsWith("serf-lock-")),
    ];
  }

  /** Like a real engine's, its JSON does not depend on its objects. */
  toJSON(): object {
    return { name: this.name, address: this.address };
  }
}
