import { expect, test } from "vitest";
import { appSettings } from "../../../../../lib/settings/apps/app.ts";
import { appWarnings } from "../../../../../lib/settings/apps/rules.ts";
import { handlersOf } from "../../../../../lib/settings/groups.ts";
import { parseSettings } from "../../../../../lib/settings/settings.ts";
import { workloadSettings } from "../../../../../lib/settings/program/workload.ts";
import { place, settingsErrorsOf } from "../../../support/settings.ts";

const image = "nginx:1.29";

const errorsOf = (web: object, values: Record<string, string> = {}, facts: object = {}) =>
  settingsErrorsOf({ groups: JSON.stringify({ web: { count: 1, ...web } }), ...values }, facts);

test("a workload's settings are read as those of an app", () => {
  const program = {
    build: { context: "./web", args: { A: 1 } },
    command: "serve --name 'a b'",
    environment: { N: 5 },
    user: "1000:1000",
    port: "80",
    stopTimeout: 20,
    limits: { memory: 64 },
  };
  const groups = JSON.stringify({
    a: { count: 1, app: program },
    w: { count: 1, workload: program },
  });
  const [, { app } = {}, { workload } = {}] = parseSettings({ groups }, place).groups;
  expect(workload?.command).toEqual(["serve", "--name", "a b"]);
  const { joinFirst, startTimeout, templates, preStopCommand, leaveCommand, advertisePort } =
    workload!;
  const own = { joinFirst, startTimeout, templates, preStopCommand, leaveCommand, advertisePort };
  expect({ ...app, ...own }).toMatchObject(workload!);
});

test.for(Object.keys(appSettings).filter((key) => !(key in workloadSettings)))(
  "%s points to `app`",
  (key) => {
    expect(errorsOf({ workload: { image, [key]: "x" } })).toEqual([
      expect.stringMatching(
        new RegExp(`^groups.web.workload.${key} is not a setting; .*use \`app\``),
      ),
    ]);
  },
);

test.for([
  [{ workload: { image, handlers: {} } }, /workload.handlers is not a setting; move it up/],
  [{ workload: { image, env_file: ".env" } }, /workload.env_file is not a setting; use `envFile`/],
  [
    { workload: { image, shm_size: 1 } },
    /shm_size is not a setting; use `containerOptions.shmSize`/,
  ],
  [{ workload: { image, read_only: true } }, /read_only is not a setting; only apps have that/],
  [
    { workload: { image, containerOptions: { pidMode: "host" } } },
    /pidMode .* only apps have that/,
  ],
  [
    { workload: { image, containerOptions: { tmpfs: { "/run": "" } } } },
    /tmpfs has \/run, but the stack needs/,
  ],
  [{ workload: { image, file: {} } }, /workload.file is not a setting; did you mean files\?/],
  [
    { workload: { image, joinFirst: true }, tags: { ready: "yes" } },
    /^groups.web.tags.ready is "yes", but groups.web.workload has check/,
  ],
  [{ workload: {} }, /workload has neither image nor build/],
  [{ workload: "nginx" }, /workload must be a map.*, but is "nginx"/],
  [{ workload: { image, build: "." } }, /workload.image is nginx:1.29, and build is \./],
  [{ workload: { image }, app: { image } }, /groups.web has both workload and app/],
  [{ workload: { image }, port: 80 }, /groups.web.port .* below `workload`/],
  [{ workload: { image, port: 7946 } }, /workload.port is 7946/],
  [{ workload: { image, ports: ["9000:7373"] } }, /workload.ports\[0\] leads to port 7373/],
  [
    { workload: { image, ports: ["7946:80"] } },
    /gossipPort and groups.web.workload.ports\[0\] both want TCP port 7946/,
  ],
  [
    { count: 2, workload: { image, ports: ["8080:80"] } },
    /workload.ports is set, but groups.web.count is 2/,
  ],
  [{ workload: { image, environment: { SERF_DATA: "/x" } } }, /workload.environment has SERF_DATA/],
  [
    { workload: { image, secretEnvironment: { A: "absent" } } },
    /workload.secretEnvironment.A is not the name of an entry/,
  ],
] as const)("%j is refused", ([web, error]) => {
  expect(errorsOf(web)).toEqual([expect.stringMatching(error)]);
});

test.for([
  ["/etc/serf/config/web.json", "/etc/serf/config"],
  ["/etc/serf", "/etc/serf/handlers/hosts"],
  ["/etc/serf/handlers/load", "/etc/serf/handlers/load"],
  ["/etc/../run//serf/a", "/run/serf"],
  ["/var/run/serf/a", "/var/run/serf"],
  ["/run/secrets/a", "/run/secrets"],
  ["/usr/local/libexec/serf-member", "/usr/local/libexec/serf-member"],
  ["/usr/local/bin/handle", "/usr/local/bin/handle"],
] as const)("a file at %s is refused", ([path, reserved]) => {
  expect(errorsOf({ workload: { image, files: { [path]: "a" } } })).toEqual([
    expect.stringContaining(
      `workload.files has ${path}: a, but the stack itself uses ${reserved} `,
    ),
  ]);
});

test("a folder may lie above the stack's paths, unless one of its files is among them", () => {
  const errorsWith = (...names: string[]) =>
    errorsOf(
      { workload: { image, files: { "/etc": "etc" } } },
      {},
      { sizeOf: (path: string) => (path === "etc" ? "folder" : 1), filesBelow: () => names },
    );
  expect(errorsWith("serf.conf", "serf/handlers/reload")).toEqual([]);
  expect(errorsWith("serf/config/a", "serf/config/b")).toHaveLength(1);
});

test("the tag `ready` is reserved, and counts towards the size, only if the workload has it", () => {
  const [ready, full] = [{ ready: "yes" }, { a: "x".repeat(490) }];
  const errorsWith = (workload: object, tags: object) =>
    errorsOf({ workload: { image, port: 80, ...workload } }, { tags: JSON.stringify(tags) });
  for (const tags of [ready, full]) expect(errorsWith({ checkCommand: "none" }, tags)).toEqual([]);
  expect(errorsWith({ check: "/" }, ready)).toEqual([expect.stringMatching(/^tags.ready is/)]);
  expect(errorsWith({ checkCommand: "true" }, full)).toEqual([
    expect.stringMatching(/tags and ready=false take together 5\d\d bytes/),
  ]);
});

test("a folder without a Dockerfile is refused", () => {
  expect(errorsOf({ workload: { build: "./web" } }, {}, { sizeOf: () => undefined })).toEqual([
    expect.stringMatching(/^groups.web.workload.build is .\/web, but there is no file/),
  ]);
});

test("Swarm services are refused with the reason", () => {
  const swarm = { swarm: "services", registry: "registry.example:5000/serf" };
  expect(errorsOf({ workload: { image } }, swarm)).toEqual([
    expect.stringMatching(/^groups.web.workload is set, but swarm is services.*engines/),
  ]);
});

test("a group's handlers add to the stack's, override them, or turn them off", () => {
  const handlerFiles = ["deploy", "hosts", "load"].map((name) => ({ name, isExecutable: true }));
  const handlers = { load: false, hosts: true, deploy: { on: "user:web", timeout: 9 } };
  const values = {
    handlers: '{"deploy":"user:all"}',
    groups: JSON.stringify({ web: { count: 1, handlers } }),
  };
  const settings = parseSettings(values, { ...place, handlerFiles });
  expect(handlersOf(settings, "web")).toEqual([
    { name: "deploy", events: ["user:web"], timeout: 9 },
    { name: "hosts", events: expect.arrayContaining(["member-join"]) as unknown, timeout: 5 },
  ]);
  expect(handlersOf(settings, "seed")).toEqual(settings.handlers);
});

test("only a workload's image can have a script that the project lacks", () => {
  const handlers = { reconfigure: "member-join" };
  expect(errorsOf({ handlers })).toEqual([
    expect.stringMatching(/^groups.web.handlers.reconfigure has no file/),
  ]);
  expect(errorsOf({ handlers, workload: { image } })).toEqual([]);
  expect(errorsOf({ handlers: { "a;b": "user" }, workload: { image } })).toEqual([
    expect.stringMatching(/^groups.web.handlers has the name "a;b"/),
  ]);
  expect(errorsOf({ handlers: { reconfigure: "joined" }, workload: { image } })).toEqual([
    expect.stringMatching(/^groups.web.handlers.reconfigure has the event "joined"/),
  ]);
});

test("an app that is listed as a guest is told what to set", () => {
  const warnings = (app: object, guest: string) => {
    const groups = JSON.stringify({ cache: { count: 2, app: { image, ...app } } });
    return appWarnings(parseSettings({ groups, guests: JSON.stringify([guest]) }, place));
  };
  expect(warnings({}, "cache-*")).toEqual([
    expect.stringContaining("set groups.cache.app.stopFirst"),
  ]);
  expect(warnings({ stopFirst: true }, "cache-*")).toEqual([]);
  expect(warnings({}, "cache-*-*")).toEqual([]);
});

test("a volume may not hold the stack's files, nor lie among them", () => {
  const errorsAt = (...folders: string[]) =>
    errorsOf({
      workload: { image, volumes: Object.fromEntries(folders.map((path, at) => [`v${at}`, path])) },
    });
  expect(errorsAt("/var/lib/")).toEqual([
    "groups.web.workload.volumes.v0 is /var/lib, but the stack needs /var/lib/serf in each member; choose a folder that " +
      "neither holds it nor lies in it",
  ]);
  const taken =
    "/. /etc /etc/serf/handlers /run /var/run /run/secrets /usr/local/libexec /usr/local/bin /x/../var/lib/serf /var/cache/serf /a:b";
  for (const folder of taken.split(" ")) expect(errorsAt(folder), folder).toHaveLength(1);
  expect(
    errorsAt("/var/lib/serfs", "/var/cache", "/etc/etcd", "/usr/local/etc", "/run/db"),
  ).toEqual([]);
  expect(errorsAt("/data", "/data/")).toEqual([expect.stringContaining("has /data twice")]);
});

test.each(["app", "workload"])("a checkCommand in Compose's form is refused for %s", (kind) => {
  for (const word of ["CMD", "CMD-SHELL", "NONE"]) {
    expect(errorsOf({ [kind]: { image, checkCommand: [word, "true"] } })).toEqual([
      `groups.web.${kind}.checkCommand begins with ${word}, as in Compose, but must be the command itself: a list, one string for the shell, or none`,
    ]);
  }
});
