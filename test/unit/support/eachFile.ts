/**
 * Runs before each unit test file. The files share processes, so that Pulumi's SDK is not loaded for each of them. Each
 * file still gets its own copy of the project's modules, its own mocks, and the initial environment variables.
 */
import { realpathSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterAll, vi } from "vitest";
import { replaceClients, restrictConnections } from "./isolation.ts";

vi.resetModules();

if (process.env["SERF_TEST_MACOS"] === "1") await import("./asMacOS.mjs");

// The code under test resolves symbolic links, and on macOS the temporary folder is behind one.
process.env["TMPDIR"] = realpathSync(tmpdir());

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
