import { describe, expect, test } from "vitest";
import { appTags } from "../../../../../lib/settings/apps/groups.ts";
import { parseSettings } from "../../../../../lib/settings/settings.ts";
import { errorLike, settingsErrorsOf, place } from "../../../support/settings.ts";

const web = { image: "nginx:1.29" };

describe("the app of a group", () => {
  const configured = (app: object, more: object = {}) => ({
    groups: JSON.stringify({ web: { count: 2, app } }),
    ...more,
  });

  test("needs only an image", () => {
    const { groups } = parseSettings(configured(web), place);
    expect(groups[1]!.app).toMatchObject({
      image: "nginx:1.29",
      port: undefined,
      environment: {},
      limits: {},
      stopTimeout: 10,
    });
  });

  test("takes whole numbers and booleans without quotes", () => {
    const app = { ...web, command: ["serve", 8080], environment: { PORT: 8080, DEBUG: true } };
    const { groups } = parseSettings(configured(app), place);
    expect(groups[1]!.app).toMatchObject({
      command: ["serve", "8080"],
      environment: { PORT: "8080", DEBUG: "true" },
    });
  });

  test.each<[string, object]>([
    [" has no image, build or container; set one of them", { image: "" }],
    [".image is nginx:1, and build is ./web, but", { image: "nginx:1", build: "./web" }],
    [".build is ./web, and container is web, but", { build: "./web", container: "web", port: 80 }],
    [".container is web, but port is not set; set the", { container: "web" }],
    [".volumes has /data twice", { volumes: { a: "/data" }, sharedVolumes: { b: "/data" } }],
    [".volumes has /data twice", { volumes: { a: "/data", b: "/data/" } }],
    [
      `.files has the name "site.conf", but a name must be an absolute path`,
      { files: { "site.conf": "./site.conf" } },
    ],
    [`.assets must be an absolute path…, but is "assets"`, { assets: "assets" }],
    [`.container must be the name…, but is "a:80"`, { container: "a:80", port: 80 }],
    [".volumes is set, but web is a", { container: "web", port: 80, volumes: { data: "/data" } }],
    [`.host must be a host name…, but is "a b"`, { port: 80, host: "a b" }],
    [`.host[1] must be a host name, for…, but is "*"`, { port: 80, host: ["a.example", "*"] }],
    [`.host[0] must be a host…, but is "[1]"`, { port: 80, host: [[1]] }],
    [`.host must be a host…, but is "[]"`, { port: 80, host: [] }],
    [".redirect is true, but host is a.b; list", { port: 80, host: ["a.b"], redirect: true }],
    [
      ".redirect is true, but host is *.a,a; list",
      { port: 80, host: ["*.a", "a"], redirect: true },
    ],
    [".stripPath is true, but path is not set; set the path", { port: 80, stripPath: true }],
    [".internal is true, but host is a.example,", { port: 80, internal: true, host: "a.example" }],
    [".haproxy is set, but port is not set; set", { haproxy: "balance source" }],
    [`.build must be the path of a folder…, but is "~ann/web"`, { build: "~ann/web" }],
    [".build.context must be the path…, but is not set", { build: { target: "web" } }],
    [
      `.build.dockerfile must be a path below…, but is "../a"`,
      { build: { context: "web", dockerfile: "../a" } },
    ],
    [".build.file is not a setting; the settings are", { build: { context: "web", file: "x" } }],
    [`.port must be a whole number…, but is "http"`, { port: "http" }],
    [".check is /, but port is not set; set the app's port", { check: "/" }],
    [`.check must be a path…, but is "health"`, { port: 80, check: "health" }],
    [".check is /, but tcp is 5432, and only HTTP has it", { port: 5432, tcp: 5432, check: "/" }],
    [
      `.environment has the name "A=B", but a name must be a string without =`,
      { environment: { "A=B": "1" } },
    ],
    [`.volumes.data must be an absolute path…, but is "data"`, { volumes: { data: "data" } }],
    [`.limits.cpus must be a number…, but is "many"`, { limits: { cpus: "many" } }],
    [
      ".schedule must be the five fields of a crontab, minute, hour, day, month and " +
        'weekday, for example 0 3 * * MON-FRI, or a shortcut such as @daily, but is "0 25 * * *"; its hour is 25, and hours are 0 to 23',
      { schedule: "0 25 * * *" },
    ],
    ['but is "0 0 30 2 *"; that day never comes', { schedule: "0 0 30 2 *" }],
    [
      '.timeZone must be the name of a…, but is "Mars"',
      { schedule: "0 3 * * *", timeZone: "Mars" },
    ],
    [".schedule is set, but a job gets no requests and", { schedule: "0 3 * * *", port: 80 }],
    [".timeZone is set, but schedule is not; set it, for example", { timeZone: "UTC" }],
    [`.command[0] must be a string, but is [1]`, { command: [[1]] }],
    [".environment.VERSION is 1.1, which is not a string, and", { environment: { VERSION: 1.1 } }],
    [".colour is not a setting; the settings are image, build, container, port", { colour: 1 }],
    [".secrets has token, which is not in secrets; set it with `pulumi", { secrets: ["token"] }],
    [
      ".secretEnvironment.TOKEN is not the name of an entry of secrets",
      { secretEnvironment: { TOKEN: "token" } },
    ],
    [
      `.secretEnvironment has the name "A-B", but a name must be`,
      { secretEnvironment: { "A-B": "token" } },
    ],
    [".secretEnvironment has A, and", { secretEnvironment: { A: "b" }, environment: { A: "1" } }],
  ])("%s", (expected, app) => {
    const isWhole = ["image", "build", "container"].some((key) => key in app);
    const errors = settingsErrorsOf(configured(isWhole ? app : { ...web, ...app }));
    expect(errors.join("\n")).toMatch(errorLike(expected));
  });

  test("needs a Dockerfile in the folder from which it is built", () => {
    const app = configured({ build: "web" });
    expect(
      settingsErrorsOf(app, {
        sizeOf: (path: string) => (path === "web/Dockerfile" ? 1 : undefined),
      }),
    ).toEqual([]);
    expect(settingsErrorsOf(app, { sizeOf: () => undefined })).toEqual([
      "groups.web.app.build is web, but there is no file web/Dockerfile; name the folder that has one",
    ]);
    const named = configured({ build: { context: "../web", dockerfile: "Dockerfile.prod" } });
    expect(settingsErrorsOf(named, { sizeOf: () => undefined })).toEqual([
      "groups.web.app.build is ../web, but there is no file ../web/Dockerfile.prod; name the folder that has one",
    ]);
  });

  test.each(["./web", "../web", "/srv/web", "~/web"])("is built from the folder %s", (folder) => {
    const built = (build: unknown) =>
      parseSettings(configured({ build }), place).groups[1]!.app!.build;
    expect(built(folder)).toEqual({ context: folder, args: {} });
    const more = { context: folder, dockerfile: "a/Dockerfile", target: "web", args: { N: 1 } };
    expect(built(more)).toEqual({ ...more, args: { N: "1" } });
  });

  test("needs the files that it gets", () => {
    const app = configured({ ...web, files: { "/etc/site.conf": "./site.conf" } });
    expect(settingsErrorsOf(app)).toEqual([]);
    expect(settingsErrorsOf(app, { sizeOf: () => undefined })).toEqual([
      "groups.web.app.files has /etc/site.conf: ./site.conf, but there is no such file or folder; name another",
    ]);
    expect(settingsErrorsOf(app, { sizeOf: () => "folder" })).toEqual([]);
    expect(settingsErrorsOf(app, { sizeOf: () => 10 * 2 ** 20 })).toEqual([]);
    expect(settingsErrorsOf(app, { sizeOf: () => 200 * 2 ** 20 })).toEqual([
      expect.stringMatching(/^groups.web.app.files has 200 MB.*copy .\/site.conf into the image/),
    ]);
  });

  test("does not print a secret that is given instead of its name", () => {
    const secretEnvironment = { DATABASE_URL: "postgres://u:PASSWORD@db/x" };
    const [error] = settingsErrorsOf(configured({ ...web, secretEnvironment }));
    expect(error).toContain(
      "secretEnvironment.DATABASE_URL is not the name of an entry of secrets",
    );
    expect(error).not.toContain("PASSWORD");
    const [listed] = settingsErrorsOf(
      configured({ ...web, secrets: [secretEnvironment.DATABASE_URL] }),
    );
    expect(listed).toMatch(/^groups\.web\.app\.secrets\[0\] is not the name(?!.*PASSWORD)/);
  });

  test("is not built from a folder with secrets of the deployment", () => {
    const app = configured({ build: "." });
    expect(settingsErrorsOf(app, { secretFileIn: () => ".serf/passphrase" })).toEqual([
      expect.stringMatching(/^groups.web.app.build reads \., .*\.serf\/passphrase.*\.dockerignore/),
    ]);
  });

  test("is rejected as a string", () => {
    const groups = JSON.stringify({ web: { count: 1, app: "nginx" } });
    expect(settingsErrorsOf({ groups })).toEqual([
      `groups.web.app must be a map with image or build, port and others, but is "nginx"`,
    ]);
  });

  test("needs room for the old and the new instances", () => {
    const groups = (count: number) => ({ groups: JSON.stringify({ web: { count, app: web } }) });
    expect(settingsErrorsOf(groups(15))).toEqual([]);
    expect(settingsErrorsOf(groups(16))).toEqual([
      "groups have 16 instances of apps, and while one changes there are twice as many, but subnet 172.30.0.0/24 has " +
        "31 addresses for them; choose a subnet of /23 or larger",
    ]);
  });

  test.each([
    [{ ...web, port: 80 }, "80"],
    [{ container: "api", port: 80 }, "api:80"],
  ])("advertises the address of %o in its group's tags", (app, tag) => {
    const { groups } = parseSettings(configured(app), place);
    expect(appTags(groups[1]!)).toEqual({ app: tag });
  });

  test("has its port in the tag app, which no other tag may be", () => {
    const groups = JSON.stringify({
      web: { count: 1, tags: { app: "x" }, app: { ...web, port: 80 } },
    });
    expect(settingsErrorsOf({ groups })).toEqual([
      `groups.web.tags.app is "x", but the group has an app, whose port is in that tag; rename the tag`,
    ]);
  });
});

describe("secrets", () => {
  const secrets = JSON.stringify({ token: "s3cret" });
  const isSecret = (key: string) => key === "secrets";

  test("are a map of strings", () => {
    expect(parseSettings({ secrets }, { ...place, isSecret }).secrets).toEqual({ token: "s3cret" });
  });

  test("are refused in plain text, without being shown", () => {
    const [error = "", ...others] = settingsErrorsOf({ secrets });
    expect(others).toEqual([]);
    expect(error).toContain("secrets has token in plain text");
    expect(error).not.toContain("s3cret");
  });

  test.each([
    ["s3cret", "secrets is not a map; set each value with"],
    [`{"a b":"s3cret"}`, `secrets has the name "a b", but a name must be made of letters`],
    [`{"token":["s3cret"]}`, "secrets.token is not a string; set it with"],
  ])("no message contains the value of %s", (value, expected) => {
    const errors = settingsErrorsOf({ secrets: value }, { isSecret }).join("\n");
    expect(errors).toContain(expected);
    expect(errors).not.toContain("s3cret");
  });
});
