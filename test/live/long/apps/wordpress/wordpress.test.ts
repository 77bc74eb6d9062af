import { cpSync, readFileSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { run } from "../../../../../lib/system/run.ts";
import { describeUnless } from "../../../support/describeUnless.ts";
import { servedDuring } from "../../../support/load.ts";
import { containersWith } from "../../../support/inspect.ts";
import { projectWith } from "../../../support/stack.ts";
import { whyRootsUnavailable } from "../../machine/freshRoot.ts";
import { files, image, provideImage } from "./image.ts";

// A third-party app as a team would deploy it: WordPress in php-fpm, behind its own nginx, with MariaDB. The tests run
// in order.

const stack = "e2e-wordpress";
const port = 18_173;
const url = `http://127.0.0.1:${port}/`;
const title = "A blog that must not be lost";

describeUnless(await whyRootsUnavailable(), "WordPress", () => {
  const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
  const start = () => project.succeed("start", "--stack", stack);
  const secretEnvironment = { PASSWORD: "password" };

  async function declare(php: object = {}, db: object = {}): Promise<void> {
    const groupOf = (app: object) => ({ count: 1, app: { image, ...app } });
    project.configure(stack, {
      hostAgent: false,
      joiners: 0,
      balancer: { port },
      groups: {
        db: groupOf({
          port: 3306,
          command: ["sh", "/db.sh"],
          files: { "/db.sh": "./db.sh" },
          volumes: { db: "/var/lib/mysql" },
          secretEnvironment,
          ...db,
        }),
        php: groupOf({
          port: 9000,
          after: ["db"],
          command: ["php-fpm8.2", "--nodaemonize", "--fpm-config", "/fpm.conf"],
          files: {
            "/fpm.conf": "./fpm.conf",
            "/etc/wordpress/config-default.php": "./wp-config.php",
          },
          secretEnvironment,
          ...php,
        }),
        front: groupOf({
          port: 80,
          check: "/wp-includes/images/blank.gif",
          after: ["php"],
          command: ["nginx", "-c", "/nginx.conf"],
          files: { "/nginx.conf": "./nginx.conf" },
        }),
      },
    });
    const setSecret = ["config", "set", "--stack", stack, "--secret", "--path", "secrets.password"];
    await project.succeed("pulumi", ...setSecret, "correct-horse");
  }

  /** Has a dot in its name, and must pass through the shells of `after` and `secretEnvironment`. */
  const version = (name: string) => ({ environment: { "site.version": name } });

  async function expectBlog(name: string): Promise<void> {
    const response = await fetch(url, { redirect: "manual" });
    expect(await response.text()).toContain(title);
    expect(response.headers.get("x-version")).toBe(name);
  }

  beforeAll(provideImage);

  test("is installed", async () => {
    for (const [name, text] of Object.entries(files)) project.write(name, text);
    await declare(version("1"));
    await start();
    const password = { admin_password: "correct-horse", admin_password2: "correct-horse" };
    const form = { weblog_title: title, user_name: "admin", admin_email: "admin@blog.example" };
    const body = new URLSearchParams({ ...form, ...password });
    await (await fetch(`${url}wp-admin/install.php?step=2`, { method: "POST", body })).text();
    await expectBlog("1");
  });

  test("a PHP release drops no requests, although nginx resolved its name only once", async () => {
    const nginx = await containersWith(stack, { role: "app", group: "front" });
    await declare(version("2"));
    expect((await servedDuring(url, 20, start, 2000)).failures).toEqual({});
    await expectBlog("2");
    expect(await containersWith(stack, { role: "app", group: "front" })).toEqual(nginx);
  });

  test("a new database stays when PHP fails, and the blog is served", async () => {
    await declare(
      { command: ["php-fpm8.2", "--fpm-config", "/missing"] },
      { environment: { TZ: "UTC" } },
    );
    const output = await project.refuse("start", "--stack", stack);
    expect(output).toMatch(/php-1 exited[^]*db stays at its new version[^]*is still serving/);
    await expectBlog("2");
  });

  test("a dump through `npm run shell` contains nothing but the dump", async () => {
    cpSync(".npmrc", project.path(".npmrc"));
    const dump = `npm run shell -- --stack ${stack} db-1 -- mariadb-dump blog > dump.sql`;
    const own = Object.entries(process.env).filter(([name]) => !/^(npm|PULUMI)_/i.test(name));
    await run("sh", ["-c", `cd "$0" && ${dump}`, project.dir], {
      env: Object.fromEntries(own),
      timeout: 60_000,
    });
    const text = readFileSync(project.path("dump.sql"), "utf8");
    expect(text).toMatch(/^(\/\*|-- MariaDB dump)/);
    expect(text).toContain(title);
  });

  test("the blog survives a stop and a start", async () => {
    await project.succeed("stop", "--stack", stack);
    await declare(version("3"));
    await start();
    await expectBlog("3");
  });
});
