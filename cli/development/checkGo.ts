/**
 * Checks that the Go programs of the images are formatted, pass `go vet` and compile. Go's cache makes this take a second
 * for unchanged programs.
 */
import { basename, join, resolve } from "node:path";
import { UserError } from "../../lib/system/errors.ts";
import { run } from "../../lib/system/run.ts";
import { main } from "../setup/main.ts";
import { findGo } from "../setup/tools/goToolchain.ts";
import { goPrograms, runGo } from "./goPrograms.ts";

/** Go does not link a program again if its output file is up to date. */
const outputFolder = resolve("node_modules/.cache/check/go");

await main(async () => {
  const go = await findGo();
  const folders = goPrograms();
  const gofmt = join(go.root, "bin", "gofmt");
  const unformatted = await run(gofmt, ["-l", ...folders, "test/live"], { timeout: 0 });
  if (unformatted !== "") throw new UserError(`Run gofmt -w on these files:\n${unformatted}`);
  // One after the other, so that the standard library is compiled only once.
  for (const folder of folders) {
    await runGo(go, folder, ["build", "-o", join(outputFolder, basename(folder))]);
    await runGo(go, folder, ["vet", "./..."]);
  }
  return 0;
});
