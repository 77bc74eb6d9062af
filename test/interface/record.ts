/** Records the public interface and the `index.ts` of the last release in the folder `released`. Needs the Git history. */
import { writeFileSync } from "node:fs";
import { extractProgram, extractRelease, programFile, recordingFile } from "./releases.ts";

writeFileSync(recordingFile, `${(await extractRelease()).join("\n")}\n`);
writeFileSync(programFile, await extractProgram());
