/** The part of Docker's API that a {@link FakeEngine} has. Any other request fails the test. */
import { randomUUID } from "node:crypto";
import { type EngineClient, EngineError, type EngineRequest } from "../../../../lib/docker/api.ts";
import type { FoundLabels } from "../../../../lib/docker/found.ts";
import type { FakeContainer, FakeEngine } from "../fakeEngine.ts";
import { readArchive, statHeaders, writeArchive } from "./archives.ts";
import { Execs, frame } from "./execs.ts";
import * as forms from "./forms.ts";

export function fakeClient(engine: FakeEngine): EngineClient {
  const execs = new Execs();
  const receive = ({ method, path }: EngineRequest) => {
    engine.requests.push(`${method} ${path}`);
    const url = new URL(path, "http://engine");
    const name = `${method} ${url.pathname}`;
    if (engine.isDown) throw new EngineError(name, "connection refused");
    return { name, parameters: url.searchParams };
  };
  return {
    apiVersion: () => Promise.resolve(engine.apiVersion),
    upgrade: (request) =>
      Promise.resolve().then(() => execs.attach(receive(request).name.split("/")[2]!)),
    request: async (request) => {
      const { name, parameters } = receive(request);
      if (name in engine.answers) return await engine.answers[name]!(request);
      const routes = routesOf(engine, execs, { ...request, name, parameters });
      for (const [pattern, respond] of Object.entries(routes)) {
        const match = expressionOf(pattern).exec(name);
        if (match) return await respond(match[1]!);
      }
      throw new Error(`The fake engine does not know the request ${name}.`);
    },
  };
}

/** The model of the rollout sends so many requests that compiling these for each would be a tenth of its time. */
const expressions = new Map<string, RegExp>();

function expressionOf(pattern: string): RegExp {
  const expression = expressions.get(pattern) ?? new RegExp(`^${pattern.replace("ID", "(.+)")}$`);
  expressions.set(pattern, expression);
  return expression;
}

interface Request extends EngineRequest {
  /** The method and the path, without the query. */
  readonly name: string;
  readonly parameters: URLSearchParams;
}

interface Filters {
  readonly label?: readonly string[];
  readonly network?: readonly string[];
  readonly volume?: readonly string[];
  readonly ancestor?: readonly string[];
  readonly dangling?: readonly string[];
}

/** The fields of all the bodies that the routes read. */
interface Body {
  readonly Name: string;
  readonly Image: string;
  readonly Labels?: FoundLabels;
  readonly HostConfig?: { readonly Mounts?: readonly { Source: string; Target: string }[] };
  readonly RestartPolicy?: { readonly Name: string };
  readonly Container: string;
  readonly Cmd: readonly string[];
}

function routesOf(
  engine: FakeEngine,
  execs: Execs,
  request: Request,
): Record<string, (id: string) => unknown> {
  const { parameters } = request;
  const body = request.body as Body;
  const filters = JSON.parse(parameters.get("filters") ?? "{}") as Filters;
  const refuse = (status: number, reason: string): never => {
    throw new EngineError(request.name, reason, status);
  };
  const find = <T extends { readonly id?: string; readonly name: string }>(all: T[], id: string) =>
    all.find((object) => object.id === id || object.name === id) ?? refuse(404, "no such object");
  const container = (id: string) => find(engine.containers, id);
  const running = (id: string) =>
    container(id).state === "running" ? container(id) : refuse(409, "the container is not running");
  const image = (name: string) =>
    engine.images.find(({ id, names }) => [id, ...names].includes(name)) ??
    refuse(404, "no such image");
  const hasLabels = (labels: FoundLabels | null | undefined) =>
    (filters.label ?? []).every((wanted) =>
      Object.entries(labels ?? {}).some(([key, value]) =>
        [key, `${key}=${value}`].includes(wanted),
      ),
    );
  const mounts =
    (volume: string) =>
    ({ volumes }: FakeContainer) =>
      Object.values(volumes).includes(volume);
  const isListed = (found: FakeContainer) =>
    (parameters.has("all") || forms.isRunning(found)) &&
    hasLabels(found.labels) &&
    (filters.ancestor?.includes(found.image) ?? true) &&
    (filters.network?.some((network) => network in found.addresses) ?? true) &&
    (filters.volume?.some((volume) => mounts(volume)(found)) ?? true);

  return {
    "HEAD /_ping": () => ({}),
    "GET /version": () => ({ Version: engine.version, Arch: "amd64" }),
    "GET /info": () => forms.info(engine),
    "GET /events": () => undefined,
    "GET /nodes": () => engine.nodes.map(forms.node),
    "GET /(?:services|tasks|secrets|configs)": () => [],

    "GET /containers/json": () =>
      engine.containers.filter(isListed).map((found) => forms.listedContainer(engine, found)),
    "GET /containers/ID/json": (id) => forms.inspectedContainer(engine, container(id)),
    "GET /containers/ID/logs": (id) => {
      const { log, loggedAt = 0 } = container(id);
      const until = Number(parameters.get("until") ?? Infinity) * 1000;
      return frame(1, Buffer.from(loggedAt <= until ? log : ""));
    },
    "HEAD /containers/ID/archive": (id) =>
      statHeaders(engine, container(id), parameters.get("path")!) ?? refuse(404, "no such file"),
    "GET /containers/ID/archive": (id) =>
      readArchive(engine, container(id), parameters.get("path")!) ?? refuse(404, "no such file"),
    "PUT /containers/ID/archive": (id) =>
      writeArchive(engine, container(id), parameters.get("path")!, request.body as Buffer),
    "POST /containers/create": () => {
      const { Image: image, Labels: labels = {}, HostConfig } = body;
      const volumes = Object.fromEntries(
        (HostConfig?.Mounts ?? []).map(({ Source, Target }) => [Target, Source]),
      );
      return {
        Id: engine.addContainer(randomUUID(), { image, labels, volumes, state: "created" }).id,
      };
    },
    "POST /containers/ID/start": (id) => {
      const found = container(id);
      if (forms.isRunning(found)) return;
      const [missing] = found.missingNetworks ?? [];
      if (missing !== undefined) refuse(404, `network ${missing} not found`);
      found.state = "running";
      found.onStart?.();
    },
    "POST /containers/ID/stop": (id) => {
      if (forms.isRunning(container(id))) container(id).state = "exited";
    },
    "POST /containers/ID/kill": (id) => void running(id),
    "POST /containers/ID/update": (id) => {
      const found = container(id);
      found.restartPolicy = body.RestartPolicy?.Name ?? found.restartPolicy;
    },
    "DELETE /containers/ID": (id) => remove(engine.containers, container(id)),

    "POST /containers/ID/exec": (id) => execs.create(running(id), body.Cmd),
    "POST /exec/ID/start": (id) => request.onData!(execs.run(id)),
    "GET /exec/ID/json": (id) => execs.inspect(id),

    "GET /networks": () =>
      // None is a bridge of this machine.
      parameters.has("filters") ? [] : engine.networks.map(forms.network),
    "POST /networks/ID/disconnect": (id) => {
      const found = container(body.Container);
      if (!found.missingNetworks?.delete(id))
        Reflect.deleteProperty(found.addresses, find(engine.networks, id).name);
    },
    "POST /networks/ID/connect": (id) => {
      const found = container(body.Container);
      if (
        forms.isRunning(found) ||
        engine.networks.some((network) => [network.id, network.name].includes(id))
      )
        found.addresses[find(engine.networks, id).name] = "192.0.2.1";
      else (found.missingNetworks ??= new Set()).add(id);
    },
    "DELETE /networks/ID": (id) => {
      const network = find(engine.networks, id);
      if (
        engine.containers.some((found) => forms.isRunning(found) && network.name in found.addresses)
      )
        refuse(403, "the network has active endpoints");
      remove(engine.networks, network);
    },

    "GET /volumes": () => ({
      Volumes: engine.volumes
        .filter(({ name }) => !filters.dangling || !engine.containers.some(mounts(name)))
        .map(({ name, labels, createdAt }) => ({
          Name: name,
          Labels: labels,
          CreatedAt: createdAt,
        })),
    }),
    "POST /volumes/create": () => {
      if (body.Name.startsWith("serf-lock-"))
        engine.requests.push(`${engine.requests.pop()!} ${body.Name}`);
      engine.addVolume(body.Name, body.Labels);
    },
    "DELETE /volumes/ID": (name) => {
      if (engine.containers.some(mounts(name))) refuse(409, "the volume is in use");
      remove(engine.volumes, find(engine.volumes, name));
    },

    "GET /images/json": () =>
      engine.images.filter(({ config }) => hasLabels(config.Labels)).map(forms.image),
    "GET /images/ID/json": (name) => forms.image(image(name)),
    "POST /images/ID/tag": (name) => {
      const found = image(name);
      found.names = [...found.names, `${parameters.get("repo")!}:${parameters.get("tag")!}`];
    },
    "DELETE /images/ID": (name) => {
      const found = image(name);
      found.names = found.names.filter((other) => other !== name);
      if (name === found.id || found.names.length === 0) remove(engine.images, found);
    },
  };
}

function remove<T>(all: T[], object: T): void {
  all.splice(all.indexOf(object), 1);
}
