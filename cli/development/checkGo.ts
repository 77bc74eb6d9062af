/**
 * Checks that the Go programs of the images are formatted, pass `go vet` and compile. Go's cache makes this take a second
 * for unchanged programs.
 */
import { basename, join, resolve } from "node:path";
import { CommandError, run } from "../../lib/system/run.ts";
import { main } from "../setup/main.ts";
import { findGo, type Go } from "../setup/tools/goToolchain.ts";
import { goPrograms, runGo } from "./goPrograms.ts";

/** Go does not link a program again if its output file is up to date. */
const outputFolder = resolve("node_modules/.cache/check/go");

async function formatErrors(go: Go, folders: readonly string[]): Promise<string[]> {
  const listed = await run(join(go.root, "bin", "gofmt"), ["-l", ...folders], { timeout: 0 });
  const files = listed.split("\n").filter(Boolean);
  return files.map((file) => `${file} is not formatted; run gofmt -w ${file}`);
}

async function compileErrors(go: Go, folder: string): Promise<string[]> {
  await runGo(go, folder, ["build", "-o", join(outputFolder, basename(folder))]);
  await runGo(go, folder, ["vet", "./..."]);
  return [];
}

function outputOf(subject: string): (error: unknown) => string[] {
  return (error) => {
    if (!(error instanceof CommandError)) throw error;
    return [`${subject}:\n${error.stderr.trim() || error.message}`];
  };
}

await main(async () => {
  const go = await findGo();
  const folders = goPrograms();
  const errors = await formatErrors(go, [...folders, "test/live"]).catch(outputOf("gofmt"));
  // One after the other, so that the standard library is compiled only once.
  for (const folder of folders) {
    errors.push(...(await compileErrors(go, folder).catch(outputOf(folder))));
  }
  for (const error of errors) console.log(error);
  return errors.length === 0 ? 0 : 1;
});
