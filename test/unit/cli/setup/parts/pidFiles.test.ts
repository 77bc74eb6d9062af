import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { removeStalePidFiles } from "../../../../../cli/setup/parts/pidFiles.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

test.runIf(process.platform === "linux")(
  "a pid file is removed only if another program has its ID",
  () => {
    const file = join(temporaryFolder(), "docker.pid");
    writeFileSync(file, String(process.pid));
    const thisProgram = readFileSync(`/proc/${process.pid}/comm`, "utf8").trim();

    removeStalePidFiles({ [thisProgram]: file });
    expect(existsSync(file)).toBe(true);

    removeStalePidFiles({ dockerd: file });
    expect(existsSync(file)).toBe(false);
  },
);
