/** Records the public interface of each release in the folder `released`. Needs the Git history. */
import { writeFileSync } from "node:fs";
import { extractRelease, recordingFile, releases } from "./releases.ts";

for (const commit of releases) {
  const lines = await extractRelease(commit);
  writeFileSync(recordingFile(commit), `${lines.join("\n")}\n`);
  console.log(`${commit}: ${lines.length} lines`);
}
