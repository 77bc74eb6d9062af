/**
 * A reporter for vitest. It records the measurements of test files in which all tests passed, and writes the tables in
 * the documentation. The files run sequentially.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { cpus, release, tmpdir } from "node:os";
import { join } from "node:path";
import { format, resolveConfig } from "prettier";
import type { Reporter, TestModule } from "vitest/node";
import { clientEngine, pingEngine } from "../../../../lib/docker/engine.ts";
import { defaultSerfVersion } from "../../../../lib/serf/image.ts";
import { measuresVariable, missingIn, type Results, valuesOf, withTable } from "./record.ts";
import { resultsFile, tables } from "./tables.ts";

export default class Recorder implements Reporter {
  readonly #folder = mkdtempSync(join(tmpdir(), "serf-measures-"));
  readonly #measures = join(this.#folder, "measures");
  #recorded = "";

  onInit(): void {
    writeFileSync(this.#measures, "");
    // The test processes inherit it.
    process.env[measuresVariable] = this.#measures;
  }

  onTestModuleEnd(module: TestModule): void {
    if (module.ok()) this.#recorded += readFileSync(this.#measures, "utf8");
    writeFileSync(this.#measures, "");
  }

  async onTestRunEnd(): Promise<void> {
    rmSync(this.#folder, { recursive: true });
    await write(this.#recorded);
  }
}

async function write(recorded: string): Promise<void> {
  const facts = {
    date: new Date().toISOString().slice(0, 10),
    machine: {
      cores: String(cpus().length),
      Linux: release(),
      "Docker engine": await pingEngine(clientEngine(), 8000),
      Serf: defaultSerfVersion,
    },
  };
  for (const [name, table] of Object.entries(tables)) {
    const results: Results = { ...facts, values: valuesOf(name, recorded) };
    const missing = missingIn(table, results.values);
    if (Object.keys(results.values).length === 0) continue;
    if (missing.length > 0) {
      // All values in a table come from one run.
      console.log(
        `Not recorded, since this run has not measured all of it: ${name} lacks ${missing.join(", ")}.`,
      );
      continue;
    }
    const text = withTable(readFileSync(table.document, "utf8"), name, table, results);
    const file = resultsFile(name);
    const style = { ...(await resolveConfig(file)), filepath: file };
    writeFileSync(file, await format(JSON.stringify(results, null, 2), style));
    writeFileSync(table.document, text);
    console.log(`Recorded in ${file} and ${table.document}.`);
  }
}
