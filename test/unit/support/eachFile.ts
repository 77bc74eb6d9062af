/**
 * Runs before each unit test file. The files share processes, so that Pulumi's SDK is not loaded for each of them. Each
 * file still gets its own copy of the project's modules, its own mocks, and the initial environment variables.
 */
import { afterAll, vi } from "vitest";

vi.resetModules();

const environment = { ...process.env };

afterAll(() => {
  vi.unstubAllEnvs();
  // The program also sets variables, for the stack's engine.
  for (const name of Object.keys(process.env)) Reflect.deleteProperty(process.env, name);
  Object.assign(process.env, environment);
});
