import { describe, expect, test } from "vitest";
import { shellQuote } from "../../../../../../lib/system/shellQuote.ts";
import { splitArguments } from "../../../../../../lib/settings/program/commands.ts";
import { parsePort } from "../../../../../../lib/settings/program/publishedPorts.ts";
import { appNotes } from "../../../../../../lib/settings/apps/rules.ts";
import { parseSettings } from "../../../../../../lib/settings/settings.ts";
import { randomNumbers } from "../../../../../support/random.ts";
import { settingsErrorsOf, place } from "../../../../support/settings.ts";

function valuesOf(apps: Readonly<Record<string, object>>, more: object = {}) {
  const groups = Object.entries(apps).map(
    ([name, app]) => [name, { count: 1, app: { image: "site:1", ...app } }] as const,
  );
  return { groups: JSON.stringify(Object.fromEntries(groups)), ...more };
}

const appOf = (app: object, facts: object = {}, more: object = {}) =>
  parseSettings(valuesOf({ web: app }, more), { ...place, ...facts }).groups[1]!.app!;

const errorsOf = (app: object, facts: object = {}) =>
  settingsErrorsOf(valuesOf({ web: app }), facts);

describe("a command as one string", () => {
  test("is split into arguments, except for a health check, which a shell runs", () => {
    expect(
      appOf({
        entrypoint: "tini --",
        command: "serve --name 'a; b'",
        release: "migrate",
        checkCommand: "a || b",
      }),
    ).toMatchObject({
      entrypoint: ["tini", "--"],
      command: ["serve", "--name", "a; b"],
      release: ["migrate"],
      checkCommand: ["/bin/sh", "-c", "a || b"],
    });
  });

  test.each(["migrate && serve", "serve > log", "a | b", "a; b", "a &", "say 'hello"])(
    "%s is refused",
    (command) => {
      expect(errorsOf({ command })).toEqual([
        expect.stringMatching(
          /^groups.web.app.command must be a list of strings.*, but is ".*"; .*\[sh, -c, "COMMAND"\]$/,
        ),
      ]);
    },
  );

  test("gives back any quoted arguments", () => {
    const random = randomNumbers(62);
    const pick = () => "ab \"'\\$;|&<>\n*é"[Math.floor(random() * 15)]!;
    for (let round = 0; round < 500; round++) {
      const words = Array.from({ length: 3 }, () =>
        Array.from({ length: Math.floor(random() * 6) }, pick).join(""),
      );
      expect(splitArguments(words.map(shellQuote).join(" "))).toEqual(words);
    }
  });
});

describe("envFile", () => {
  const files: Record<string, string> = {
    first: '\uFEFFA=1\r\n# comment\r\nB="two words"\r\nC=first\r\nD=file\r\nP=file\r\n',
    second: "export C=second\n",
  };
  const facts = {
    readText: (path: string) => files[path],
    isSecret: (key: string) => key === "secrets",
  };

  test("adds variables, over which later files and the settings take precedence", () => {
    const app = {
      envFile: ["first", "second"],
      environment: { D: "set" },
      secretEnvironment: { P: "p" },
    };
    expect(appOf(app, facts, { secrets: '{"p":"x"}' }).environment).toEqual({
      A: "1",
      B: "two words",
      C: "second",
      D: "set",
      SERF_SECRET_VARIABLES: "B",
    });
  });

  test("has to exist", () => {
    expect(errorsOf({ envFile: ".env" }, facts)).toEqual([
      "groups.web.app.envFile has .env, but that file is missing or is not in UTF-8; correct the path, or save it in UTF-8",
    ]);
  });
});

describe("a folder in files", () => {
  const errorsWith = (names: readonly string[], size: number | undefined) =>
    errorsOf(
      { files: { "/etc/app": "conf" } },
      { sizeOf: (path: string) => (path === "conf" ? "folder" : size), filesBelow: () => names },
    );

  test("counts with all of its files", () => {
    expect(errorsWith(["a", "b"], 2 ** 20)).toEqual([]);
    expect(errorsWith(["a", "b"], 60 * 2 ** 20).join()).toContain("has 120 MB");
    expect(
      errorsWith(
        Array.from({ length: 501 }, (_, index) => `${index}`),
        1,
      ).join(),
    ).toMatch(/has 501 files.*at most 500/);
  });

  test("must not have a broken link", () => {
    expect(errorsWith(["link"], undefined).join()).toContain(
      "conf/link is a link that leads to no file",
    );
  });
});

describe("ports", () => {
  test("are published on loopback unless they name an address", () => {
    expect(appOf({ ports: ["2222:22", "0.0.0.0:53:5353/udp"] }).ports).toEqual([
      { protocol: "tcp", address: "127.0.0.1", port: 2222, internal: 22 },
      { protocol: "udp", address: "0.0.0.0", port: 53, internal: 5353 },
    ]);
  });

  test("are either refused or in range, whatever is written", () => {
    const random = randomNumbers(7);
    const parts = ["0", "80", "65535", "65536", "1.2.3.4", "1.2.3", "", "53/udp", "1-2", "9/sctp"];
    const pick = () => parts[Math.floor(random() * parts.length)]!;
    const parsed = Array.from({ length: 2000 }, () =>
      parsePort(Array.from({ length: 1 + Math.floor(random() * 3) }, pick).join(":")),
    );
    const accepted = parsed.filter((port) => port !== undefined);
    expect(accepted.length).toBeGreaterThan(10);
    for (const { address, port, internal } of accepted) {
      expect(["127.0.0.1", "1.2.3.4"]).toContain(address);
      expect([80, 65535]).toContain(port);
      expect([53, 80, 65535]).toContain(internal);
    }
  });

  test("must not be taken by the balancer or another app", () => {
    const apps = {
      web: { port: 80, ports: ["53:53", "53:53/udp"] },
      dns: { ports: ["53:53/udp", "8080:80"] },
    };
    expect(settingsErrorsOf(valuesOf(apps, { balancer: '{"port":8080}' }))).toEqual([
      "groups.web.app.ports[1] and groups.dns.app.ports[0] both want UDP port 53; choose another port for one of them",
      "balancer.port and groups.dns.app.ports[1] both want TCP port 8080; choose another port for one of them",
    ]);
  });
});

describe("the shared volume of another group", () => {
  const web = { sharedVolumes: { user_files: "/srv" } };
  const worker = { sharedVolumes: { "web/user_files": "/srv" } };

  test("has to be declared by an app of that group", () => {
    expect(settingsErrorsOf(valuesOf({ web, worker }))).toEqual([]);
    expect(settingsErrorsOf(valuesOf({ web: { volumes: web.sharedVolumes }, worker }))).toEqual([
      "groups.worker.app.sharedVolumes has web/user_files, but groups.web.app.sharedVolumes has no user_files; add it there, or move it there from volumes",
    ]);
    expect(
      settingsErrorsOf(valuesOf({ web: { ...web, schedule: "@daily" }, worker })).join(),
    ).toContain("web is a job");
    expect(settingsErrorsOf(valuesOf({ web: worker })).join()).toContain(
      "that is this group; write user_files",
    );
  });

  test("is suggested where two groups seem to mean one volume", () => {
    const notesOf = (apps: Record<string, object>) =>
      appNotes(parseSettings(valuesOf(apps), place));
    const data = { volumes: { data: "/data" } };
    expect(notesOf({ web, worker: web }).join()).toContain(
      "web/user_files into groups.worker.app.sharedVolumes",
    );
    expect(notesOf({ web: data, worker: { ...data, command: ["work"] } })).toHaveLength(1);
    expect(notesOf({ first: data, second: data })).toEqual([]);
    expect(notesOf({ web, worker })).toEqual([]);
  });
});

test("containerOptions have the provider's names and types", () => {
  const containerOptions = { shmSize: 256, capabilities: { adds: ["net_admin"], drops: ["ALL"] } };
  expect(appOf({ containerOptions }).containerOptions).toEqual({
    shmSize: 256,
    capabilities: { adds: ["CAP_NET_ADMIN"], drops: ["ALL"] },
  });
  expect(
    errorsOf({ containerOptions: { shmSize: "1g", ulimits: [{ name: "nofile" }], restart: "no" } }),
  ).toEqual([
    expect.stringMatching(
      /^groups.web.app.containerOptions.restart is not a setting; the settings are capabilities, /,
    ),
    'groups.web.app.containerOptions.shmSize must be a whole number, but is "1g"',
    expect.stringContaining(
      "a map with name (a string), soft (a whole number), hard (a whole number)",
    ),
  ]);
});

test.each([
  [{ depends_on: ["db"] }, "depends_on is not a setting; use `after`"],
  [{ aliases: ["Web"] }, "has Web, which is already a name of web"],
  [{ shm_size: "1g" }, "shm_size is not a setting; use `containerOptions.shmSize`"],
  [
    { containerOptions: { cpuSet: "all" } },
    'cpuSet must be a string with numbers of CPUs, for example "0-2,4", but is "all"',
  ],
  [{ containerOptions: { stopSignal: "SIGFOO" } }, 'for example "SIGINT", but is "SIGFOO"'],
  [{ containerOptions: { stopSignal: "0" } }, "the name or number of a signal"],
  [{ hostFolders: { "/srv": "./srv" } }, "must be an absolute path on the Docker host"],
  [{ hostFolders: { "/srv": "/srv" }, files: { "/srv/a": "a" } }, "would be written to the host"],
  [{ hostFolders: { "/srv": "/srv" }, volumes: { a: "/srv" } }, "/srv twice"],
  [
    { containerOptions: { readOnly: true }, files: { "/a": "a" } },
    "cannot copy files into a read-only container",
  ],
  [{ schedule: "@daily", ports: ["1:1"] }, "remove ports"],
])("%j is refused with advice", (app, message) => {
  expect(errorsOf(app)).toEqual([expect.stringContaining(message)]);
});

test.each([
  ["ports", ["53:53"], true],
  ["hostFolders", { "/srv": "/srv" }, false],
  ["containerOptions", { shmSize: 128 }, false],
  ["checkCommand", ["true"], false],
])("%s is refused where it cannot work", (key, value, isRefusedOnEngines) => {
  const errorsOn = (topology: object) =>
    settingsErrorsOf(
      valuesOf({ web: { [key]: value } }, { registry: "registry.example/serf", ...topology }),
    );
  const refusal = [
    expect.stringMatching(new RegExp(`^groups.web.app.${key} is .*, but .*; remove it`)) as unknown,
  ];
  expect(errorsOn({ swarm: "services" })).toEqual(refusal);
  const engines = JSON.stringify(
    ["a", "b"].map((name) => ({ name, host: `ssh://${name}.example` })),
  );
  expect(errorsOn({ engines })).toEqual(isRefusedOnEngines ? refusal : []);
});
