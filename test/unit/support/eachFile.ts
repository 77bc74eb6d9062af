/**
 * Runs before each unit test file. The files share processes, so that Pulumi's SDK is not loaded for each of them. Each
 * file still gets its own copy of the project's modules, its own mocks, and the initial environment variables.
 */
import { afterAll, vi } from "vitest";
import { replaceClients, restrictConnections } from "./isolation.ts";

vi.resetModules();

const environment = { ...process.env };

replaceClients();
const allowConnections = restrictConnections();

afterAll(() => {
  allowConnections();
  vi.unstubAllEnvs();
  // Some tests set variables directly.
  for (const name of Object.keys(process.env)) Reflect.deleteProperty(process.env, name);
  Object.assign(process.env, environment);
});
