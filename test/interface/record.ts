/** Records the public interface and the `index.ts` of each release in the folder `released`. Needs the Git history. */
import { writeFileSync } from "node:fs";
import {
  extractProgram,
  extractRelease,
  programFile,
  recordingFile,
  releases,
  releasesWithProgram,
} from "./releases.ts";

for (const commit of releases) {
  const lines = await extractRelease(commit);
  writeFileSync(recordingFile(commit), `${lines.join("\n")}\n`);
  console.log(`${commit}: ${lines.length} lines`);
}

for (const commit of releasesWithProgram)
  writeFileSync(programFile(commit), await extractProgram(commit));
