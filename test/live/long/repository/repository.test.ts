import {
  appendFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  renameSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { parse, parseDocument } from "yaml";
import { findCompose } from "../../../../lib/apps/compose/read.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { packedPackage, runIn } from "../../support/installedProgram.ts";
import { servedDuring } from "../../support/load.ts";
import { remainsOf } from "../../support/inspect.ts";
import { removeRemains } from "../../support/project.ts";
import { temporaryFolder } from "../../support/stack.ts";
import { whyRootsUnavailable } from "../machine/freshRoot.ts";
import { files, image, page, password, port, provideImage } from "./site.ts";

// From a repository with only a Compose file to a running site, with the commands of the documents. The tests run in order.

const stack = "e2e-repository";
const stackFile = `Pulumi.${stack}.yaml`;
const url = `http://127.0.0.1:${port}/`;

const skipReason =
  (await whyRootsUnavailable()) ?? (await findCompose().then(() => undefined, String));

describeUnless(skipReason, "a site's own repository", () => {
  const folder = temporaryFolder();
  const packages = temporaryFolder();
  const path = (file: string) => join(folder, file);
  const read = (file: string) => readFileSync(path(file), "utf8");

  /** Runs a line as in a terminal, and returns all of its output. */
  function sh(line: string): Promise<string> {
    const own = Object.entries(process.env).filter(([name]) => !/^(PULUMI_|npm_)/.test(name));
    const env = { ...Object.fromEntries(own), PULUMI_STACK: stack };
    return runIn(folder, ["bash", "-ec", `exec 2>&1; ${line}`], { env, timeout: 600_000 });
  }
  const serf = (line: string) => sh(`npx serf-cluster ${line}`);
  const get = async (route = "") => await (await fetch(url + route)).text();

  /** The first code block after a heading of docs/containers/backups.md, which the tests run as it is written. */
  function documented(heading: string, pattern: RegExp): string {
    const text = readFileSync("docs/containers/backups.md", "utf8");
    return pattern.exec(text.slice(text.indexOf(`# ${heading}\n`)))![1]!;
  }
  const documentedCommands = (heading: string) => documented(heading, /\n\n((?: {4}\S.*\n)+)/);

  beforeAll(async () => {
    await removeRemains(stack);
    await provideImage();
    for (const [file, text] of Object.entries(files)) {
      mkdirSync(dirname(path(file)), { recursive: true });
      writeFileSync(path(file), text);
    }
    const file = await packedPackage();
    await sh(
      `git init --quiet; echo {} > package.json; npm install --ignore-scripts --no-audit --no-fund ${file}`,
    );
  }, 900_000);

  afterAll(() => removeRemains(stack));

  test("init writes a project once", async () => {
    await expect(serf("start")).rejects.toThrow(
      "needs a project that `npx serf-cluster init` has written",
    );
    await serf("init");
    expect(read("Pulumi.dev.yaml")).toContain("build: .");
    await expect(serf("init")).rejects.toThrow(
      "Pulumi.yaml exists already, so nothing was written",
    );
  });

  test("import refuses bad input, and writes nothing", async () => {
    await expect(serf("import compose.yaml")).rejects.toThrow(
      "variables without a value, so nothing was written; set DB_PASSWORD",
    );
    await expect(serf("import fpm.conf")).rejects.toThrow("Compose refuses the file");
    expect(existsSync(path(stackFile))).toBe(false);
  });

  test("import writes the stack's file once, without the password", async () => {
    const output = await sh(`DB_PASSWORD='${password}' npx serf-cluster import compose.yaml`);
    expect(output).toMatch(
      /Warnings:[^]*front, ports: \d+ is published on 127[^]*php, volumes: \/app is a copy of \.\/app/,
    );
    expect(output).toContain("debug: is left out, since only a profile enables it");
    expect(output + read(stackFile)).not.toContain("horse");
    await expect(serf("import compose.yaml")).rejects.toThrow("has settings already");
    expect(
      await serf(`pulumi config get --stack ${stack} --path secrets.postgres_password`),
    ).toContain(password);
  });

  test("the site previews and starts without an edit, also if its file is a link", async () => {
    renameSync(path(stackFile), join(packages, stackFile));
    symlinkSync(join(packages, stackFile), path(stackFile));
    expect(await serf("preview")).toContain("serf@v1.0.0");
    expect(await serf("start")).toContain(`The site is at http://127.0.0.1:${port}`);
    expect(await get("?note=first")).toBe("Notes 1: first");
    expect(await get("uploads/note.txt")).toBe("first");
    expect(lstatSync(path(stackFile)).isSymbolicLink()).toBe(true);
    expect(await sh("git add --all; git ls-files")).not.toMatch(/\.serf\/|node_modules/);
  });

  test("plain Pulumi works, and a changed stack file or a commit builds no image", async () => {
    appendFileSync(path("Pulumi.dev.yaml"), "# changed\n");
    await sh(
      "git -c user.name=Test -c user.email=test@example.com commit --quiet --all --message=Deploy",
    );
    const plain = 'eval "$(npx serf-cluster setup --env 2> /dev/null)"; pulumi';
    await sh(`${plain} up --yes --skip-preview --expect-no-changes --stack ${stack}`);
    expect(JSON.parse(await sh(`${plain} stack output --json --stack ${stack}`))).toMatchObject({
      seed: { name: `serf-${stack}-seed` },
    });
    await serf("status");
    expect(await serf("drift")).toContain("nothing differs");
  });

  test("without the import's stopFirst, a release and its rollback fail no request", async () => {
    const document = parseDocument(read(stackFile));
    expect(document.deleteIn(["config", "serf:groups", "php", "app", "stopFirst"])).toBe(true);
    writeFileSync(path(stackFile), String(document));
    writeFileSync(path("app/index.php"), page(2));
    expect((await servedDuring(url, 200, () => serf("start"), 100)).failures).toEqual({});
    expect(await get()).toBe("Notes 2: first");
    expect((await servedDuring(url, 200, () => serf("rollback"), 100)).failures).toEqual({});
    expect(await get()).toBe("Notes 1: first");
  });

  test("backups bring the data back after the volumes were deleted", async () => {
    for (const app of ["db", "front"]) await serf(`backup ${app} ${packages}/${app}.tar.gz`);
    await serf("stop --volumes --yes");
    expect(await remainsOf(stack)).toEqual([]);
    for (const app of ["db", "front"]) await serf(`restore ${app} ${packages}/${app}.tar.gz`);
    await serf("start");
    expect(await get()).toBe("Notes 2: first");
    expect(await get("uploads/note.txt")).toBe("first");
  });

  test("the documented job dumps the database, and the documented commands restore it", async () => {
    const yaml = documented("A nightly dump", /```yaml\n([^]*?)```/)
      .replaceAll("postgres:18", image)
      .replaceAll(": password", ": postgres_password");
    const { db, dump } = (
      parse(yaml) as Record<string, Record<string, { app: Record<string, unknown> }>>
    )["serf:groups"]!;
    const document = parseDocument(read(stackFile));
    document.setIn(
      ["config", "serf:groups", "db", "app", "sharedVolumes"],
      db!.app["sharedVolumes"],
    );
    document.setIn(["config", "serf:groups", "dump"], dump);
    writeFileSync(path(stackFile), String(document));
    await serf("start");
    await serf("shell clock run dump");
    const dumps = () => serf("shell db-1 ls /dumps");
    await expect.poll(dumps, { timeout: 60_000, interval: 2000 }).toMatch(/\.dump\n/);
    expect(await get("?note=second")).toBe("Notes 2: first,second");
    await sh(documentedCommands("Restoring a dump").replace("Mon.dump", (await dumps()).trim()));
    expect(await get()).toBe("Notes 2: first");
  });

  test("the documented commands change the database's password", async () => {
    const commands = documentedCommands("Changing a database's password");
    await sh(
      commands
        .replaceAll("secrets.password", "secrets.postgres_password")
        .replace("--stack dev", `--stack ${stack}`),
    );
    expect(await serf("shell php-1 'echo \"$PGPASSWORD\"'")).toMatch(/^[0-9a-f]{48}\n$/);
    expect(await get()).toBe("Notes 2: first");
  });
});
