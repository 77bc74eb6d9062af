/** Engines for the tests of code that only passes them on. */
import type { Stack } from "../../../cli/support/stack/state.ts";
import { type EngineClient, EngineError, type EngineRequest } from "../../../lib/docker/api.ts";
import { clientEngine, type Engine } from "../../../lib/docker/engine.ts";
import { defaultHost } from "../../../lib/docker/host.ts";

const refuse = () => Promise.reject(new Error("This test has no Docker engine."));

const client: EngineClient = { request: refuse, upgrade: refuse, apiVersion: refuse };

/** The engine of a stack without the setting `engines`. */
export const onlyEngine: Engine = {
  name: undefined,
  address: { host: defaultHost },
  source: undefined,
  variables: {},
  client,
};

/** The fields of a stack on the engine that the environment selects. */
export function onClientEngine(): Pick<Stack, "engine" | "engines"> {
  const engine = clientEngine();
  return { engine, engines: [engine] };
}

/** An engine with these responses, by path without the query. It has no other objects. */
export function engineWith(answers: Readonly<Record<string, unknown>>): Engine {
  const request = ({ path }: EngineRequest) => {
    const [asked = ""] = path.split("?");
    return asked in answers
      ? Promise.resolve(answers[asked])
      : Promise.reject(new EngineError(path, "no such object", 404));
  };
  return { ...onlyEngine, client: { ...client, request } };
}
