import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { remainsOf } from "../../support/inspect.ts";
import { projectWith, temporaryFolder } from "../../support/stack.ts";
import { idle, scriptedGroup, ScriptedStack } from "./scripted.ts";

// What settings read from this machine. The tests run in order.

const stack = "e2e-local-files";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 800_000 });
const site = new ScriptedStack(project, stack);
const outside = temporaryFolder();

const declare = (app: object) =>
  site.declare({ web: scriptedGroup(idle, { minUptime: 0, ...app }) });

test("plain Pulumi refuses the passphrase and a tmpfs over files, and creates nothing", async () => {
  mkdirSync(project.path("conf"));
  symlinkSync("../.serf/passphrase", project.path("conf/link"));
  declare({ files: { "/run/conf": "./conf" }, containerOptions: { tmpfs: { "/run": "" } } });
  await site.pulumi.select();
  const { code, output } = await site.pulumi.run("up", "--yes", "--skip-preview");
  expect(code).not.toBe(0);
  expect(output).toMatch(/groups.web.app.files reads .\/conf, in which conf\/link .*secrets/);
  expect(output).toMatch(/containerOptions.tmpfs has \/run, .*\/run\/conf\/link/);
  expect(await remainsOf(stack)).toEqual([]);
  const state = await site.pulumi.succeed("stack", "export");
  expect(state).not.toContain(Buffer.from(project.read(".serf/passphrase")).toString("base64"));
});

test("a review names an env file outside the project", async () => {
  const envFile = join(outside, "app.env");
  writeFileSync(envFile, '\uFEFFA=pa#ss\r\nB=#fff\r\nC="say \\"hi\\""\r\nD: 1\r\n');
  symlinkSync(envFile, project.path("app.env"));
  declare({ envFile: "app.env" });
  await project.succeed(
    "preview",
    "--offline",
    "--markdown",
    project.path("review.md"),
    "--stack",
    stack,
  );
  expect(project.read("review.md")).toMatch(/envFile reads app.*serf.*outside the project/);
});

test("files of 11 MB deploy with a warning, and the app gets the env file's values", async () => {
  project.write("big", "x".repeat(11 * 2 ** 20));
  declare({ envFile: "app.env", files: { "/big": "./big" } });
  expect(await site.start()).toContain("groups.web.app.files has 11 MB");
  expect(await site.exec("web", 'stat -c %s /big; echo "$A|$B|$C|$D"')).toBe(
    `${11 * 2 ** 20}\npa#ss|#fff|say "hi"|1`,
  );
});
