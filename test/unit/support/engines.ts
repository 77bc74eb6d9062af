/** Engines for the tests of code that only passes them on. */
import type { EngineClient } from "../../../lib/docker/api.ts";
import type { Engine } from "../../../lib/docker/engine.ts";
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
