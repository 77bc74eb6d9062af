// What the whole program refuses about the images and files of apps, before it declares anything.
import { truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { FakeEngine } from "./support/fakeEngine.ts";
import { type Declared, types } from "./support/mocks.ts";
import { deploy } from "./support/program.ts";
import { temporaryFolder } from "./support/temporaryFolder.ts";

test.each<[string, (folder: string) => object]>([
  ["app.build uses RUN --mount, which needs BuildKit, but DOCKER_BUILDKIT is 0", () => ({})],
  [
    "build.secrets has npm, which is not in secrets",
    (context) => ({ build: { context, secrets: ["npm"] } }),
  ],
  ["build.ssh[0] must be", (context) => ({ build: { context, ssh: ["a b"] } })],
  [
    "app.files has 97 MB, but must have at most 96.5 MB",
    (folder) => {
      const file = join(folder, "large.bin");
      writeFileSync(file, "");
      truncateSync(file, 97 * 2 ** 20);
      return { files: { "/large": file } };
    },
  ],
  [
    "there is no such file or folder",
    (folder) => ({ files: { "/folder": join(folder, "missing") } }),
  ],
  ["app.timeZone must be", () => ({ schedule: "@daily", timeZone: "JST" })],
])("%s", async (message, settingsIn) => {
  vi.stubEnv("DOCKER_BUILDKIT", "0");
  const build = temporaryFolder();
  writeFileSync(join(build, "Dockerfile"), "FROM base\nRUN --mount=type=cache,target=/cache true");
  const groups = JSON.stringify({ web: { count: 1, app: { build, ...settingsIn(build) } } });
  const engine = new FakeEngine();
  const declared: Declared[] = [];
  await expect(deploy({ config: { groups }, engines: [engine] }, declared)).rejects.toThrow(
    message,
  );
  expect(declared.filter(({ type }) => type !== types.provider)).toEqual([]);
  expect(engine.changes).toEqual([]);
});
