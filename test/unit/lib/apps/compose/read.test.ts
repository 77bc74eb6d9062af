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

/** Puts a script in the place of Compose. It handles everything but the version. */
function fakeCompose(script: string): void {
  const folder = temporaryFolder();
  vi.stubEnv("PATH", folder);
  const text = `#!/bin/sh\n[ "$1" = version ] && echo 2.20.0 && exit\n${script}\n`;
  writeFileSync(join(folder, "docker-compose"), text, { mode: 0o755 });
}

test("a file that takes too long is refused with that reason", async () => {
  fakeCompose("echo 'level=info msg=reading' >&2; exec /bin/sleep 10");
  await expect(readCompose([], {}, 200)).rejects.toThrow("did not finish within 0.2 s");
});

test("a Compose that cannot list env files still reads the project", async () => {
  fakeCompose(`case "$*" in
    *--no-env-resolution) echo 'unknown flag: --no-env-resolution' >&2; exit 1;;
    *json) echo '{"name": "shop", "services": {"web": {}}}';;
  esac`);
  expect(await readCompose([])).toMatchObject({ listsEnvFiles: false, project: { name: "shop" } });
});

test.each([
  ["/shop/a.env", true],
  ["/shop/${STAGE}.env", false],
])(
  "a Compose that names %s only without interpolation lists env files: %s",
  async (path, lists) => {
    const file = join(temporaryFolder(), "compose.yaml");
    writeFileSync(file, "services: { web: { env_file: a.env } }");
    const web = { env_file: [{ path }] };
    fakeCompose(`case "$*" in
    *--no-interpolate*) echo '${JSON.stringify({ services: { web } })}';;
    *) echo '{"name": "shop", "services": {"web": {}}}';;
  esac`);
    const { listsEnvFiles, project } = await readCompose([file]);
    expect([listsEnvFiles, project.services]).toEqual([lists, { web: lists ? web : {} }]);
  },
);

test("the services of profiles are read, or at least named", async () => {
  const withProfiles = async (answer: string) => {
    fakeCompose(`case "$*" in
      *--services) echo web; echo tool;;
      --profile*) ${answer};;
      *) echo '{"name": "shop", "services": {"web": {}}}';;
    esac`);
    return (await readCompose([])).disabled;
  };
  const all = `echo '{"services": {"web": {}, "tool": {"image": "a"}}}'`;
  expect(await withProfiles(all)).toEqual({ tool: { image: "a" } });
  expect(await withProfiles("exit 1")).toEqual({ tool: {} });
});

test("Compose gets the env files, which are inputs like .env", async () => {
  fakeCompose(`echo "{\\"name\\": \\"$1\\"}"`);
  const { project, inputs } = await readCompose([], { envFiles: ["/srv/prod.env"] });
  expect(project.name).toBe("--env-file=/srv/prod.env");
  expect(inputs).toContainEqual(expect.objectContaining({ path: "/srv/prod.env" }));
});
