import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { readCompose } from "../../../../../lib/apps/compose/read.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

afterEach(() => vi.unstubAllEnvs());

test("without Compose, or with version 1, the import says what to install", async () => {
  const folder = temporaryFolder();
  vi.stubEnv("PATH", folder);
  await expect(readCompose([])).rejects.toThrow("needs Docker Compose 2 or newer");
  writeFileSync(join(folder, "docker-compose"), "#!/bin/sh\necho 1.29.2\n", { mode: 0o755 });
  await expect(readCompose([])).rejects.toThrow("needs Docker Compose 2 or newer");
});
