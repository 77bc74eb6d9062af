/** An in-memory engine that tracks which state created each object, regardless of its labels. */
import { EngineError, type EngineRequest } from "../../../../lib/docker/api.ts";

export type Kind = "container" | "network" | "volume";

export interface Thing {
  readonly kind: Kind;
  /** Of a volume, its name. */
  readonly id: string;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The network of a container. */
  readonly network?: string;
  /** The state that created the object, which no label shows. */
  readonly maker: { readonly backend: string };
}

export class EngineModel {
  things: Thing[] = [];
  /** Called before an object is removed. */
  readonly #removing: (thing: Thing) => void;

  constructor(removing: (thing: Thing) => void) {
    this.#removing = removing;
  }

  /** @throws Error when the name is taken, as an engine does. A volume that exists is used as it is. */
  create(thing: Thing): void {
    const isTaken = this.of(thing.kind).some(({ name }) => name === thing.name);
    if (isTaken && thing.kind === "volume") return;
    if (isTaken) throw new Error(`${thing.kind} ${thing.name} exists`);
    this.things.push(thing);
  }

  remove(kind: Kind, id: string): void {
    const thing = this.of(kind).find((item) => item.id === id);
    if (thing === undefined) throw new EngineError(`DELETE ${id}`, "no such object", 404);
    if (this.of("container").some(({ network }) => network === id)) {
      throw new EngineError(`DELETE ${id}`, "network has active endpoints", 403);
    }
    this.#removing(thing);
    this.things = this.things.filter((object) => object !== thing);
  }

  of(kind: Kind): Thing[] {
    return this.things.filter((object) => object.kind === kind);
  }

  /** Serves the engine API requests that the program sends to list and remove objects. */
  answer({ method, path }: EngineRequest): unknown {
    const { pathname, searchParams } = new URL(path, "http://engine");
    const [, kind = "", id = ""] = pathname.split("/");
    if (method === "DELETE") this.remove(kind.replace(/s$/, "") as Kind, id);
    // POST requests make agents leave or stop.
    if (method !== "GET") return undefined;
    const { label: wanted = [], network } = JSON.parse(searchParams.get("filters") ?? "{}") as {
      readonly label?: string[];
      readonly network?: string[];
      /** Only members mount a volume. */
      readonly volume?: string[];
    };
    const isOn = ({ network: id }: Thing) =>
      network === undefined ||
      this.of("network").some((item) => item.id === id && network.includes(item.name));
    const carries = ({ labels }: Thing) =>
      wanted.every((item) => {
        const [key = "", value] = item.split("=");
        return labels[key] === value;
      });
    switch (pathname) {
      case "/info":
        return { Swarm: { LocalNodeState: "inactive", ControlAvailable: false } };
      case "/images/json":
        return [];
      case "/containers/json":
        return this.of("container").filter(carries).filter(isOn).map(containerForm);
      case "/networks":
        return this.of("network").map(({ id, name, labels }) => ({
          Id: id,
          Name: name,
          Labels: labels,
          Created: "2026-12-17T20:00:00Z",
          IPAM: { Config: null },
        }));
      case "/volumes":
        return {
          Volumes: this.of("volume").map(({ name, labels }) => ({ Name: name, Labels: labels })),
        };
      default:
        throw new Error(`unexpected request ${method} ${path}`);
    }
  }
}

function containerForm({ id, name, labels, network = "" }: Thing) {
  return {
    Id: id,
    Names: [`/${name}`],
    State: "running",
    Labels: labels,
    Ports: null,
    Created: 0,
    NetworkSettings: { Networks: { cluster: { NetworkID: network } } },
  };
}
