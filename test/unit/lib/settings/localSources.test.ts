import { linkSync, mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { engineAt } from "../../../../lib/docker/engine.ts";
import { defaultHost } from "../../../../lib/docker/host.ts";
import { markdownReview, textReview } from "../../../../lib/review/markdown.ts";
import {
  localFileFacts,
  outsideSourceNotes,
  secretMountWarnings,
} from "../../../../lib/settings/localSources.ts";
import { parseSettings } from "../../../../lib/settings/settings.ts";
import { place, settingsErrorsOf } from "../../support/settings.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

const before = process.cwd();
/** The folder that has the project, and what lies outside it. */
let parent: string;

beforeEach(() => {
  parent = temporaryFolder();
  mkdirSync(join(parent, "project"));
  process.chdir(join(parent, "project"));
  for (const file of ["Dockerfile", "web/Dockerfile", "web/index.html"]) write(file);
  write(".serf/passphrase", "MARKER=1");
  write(".serf/state/.pulumi/stacks/dev.json");
  write("Pulumi.yaml", "name: serf");
});

afterEach(() => process.chdir(before));

function write(file: string, text = ""): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}

function valuesOf(app: object, others: object = {}, kind = "app") {
  const source = "build" in app ? {} : { image: "site:1" };
  return {
    groups: JSON.stringify({ web: { count: 1, [kind]: { ...source, ...app } } }),
    ...others,
  };
}

function errorsOf(values: Record<string, string>, env: NodeJS.ProcessEnv = {}): string[] {
  return settingsErrorsOf(values, localFileFacts(["certificates/key.pem"], env));
}

/** Each way in which a setting reads the file `web/Dockerfile`. */
const readers: readonly [setting: string, path: string, values: Record<string, string>][] = [
  ["groups.web.app.files", "web/Dockerfile", valuesOf({ files: { "/p": "web/Dockerfile" } })],
  ["groups.web.app.files", "./web", valuesOf({ files: { "/p": "./web" } })],
  ["groups.web.app.envFile", "web/Dockerfile", valuesOf({ envFile: "web/Dockerfile" })],
  ["groups.web.app.build", "web", valuesOf({ build: "web" })],
  [
    "groups.web.app.build.ssh",
    "web/Dockerfile",
    valuesOf({ build: { context: "other", ssh: ["key=web/Dockerfile"] } }),
  ],
  ["groups.web.workload.build", "web", valuesOf({ build: "web" }, {}, "workload")],
  ["groups.web.workload.files", "./web", valuesOf({ files: { "/p": "./web" } }, {}, "workload")],
  [
    "groups.web.workload.envFile",
    "web/Dockerfile",
    valuesOf({ envFile: "web/Dockerfile" }, {}, "workload"),
  ],
  ["handlerFolder", "web", valuesOf({}, { handlerFolder: "web" })],
];

describe.each(readers)("%s with %s", (setting, path, values) => {
  const file = "web/Dockerfile";
  const linkTo = (target: string) => symlinkSync(target, file);
  beforeEach(() => {
    write("other/Dockerfile");
    rmSync(file);
  });

  test("is accepted with an ordinary file, or a link to one", () => {
    linkTo("index.html");
    expect(errorsOf(values)).toEqual([]);
    expect(outsideSourceNotes(parseSettings(values, place))).toEqual([]);
  });

  const ways: Record<string, (env: NodeJS.ProcessEnv) => void> = {
    "a link to the passphrase": () => linkTo("../.serf/passphrase"),
    "a hard link to it": () => linkSync(".serf/passphrase", file),
    "a link to the state": () => linkTo("../.serf/state/.pulumi/stacks/dev.json"),
    "a chain of links": () => {
      symlinkSync(".serf/state", "deep");
      linkTo("../deep/../passphrase");
    },
    "the place that .serf is a link to": () => {
      write(".serf/host/token");
      renameSync(".serf", "../kept");
      symlinkSync("../kept", ".serf");
      linkTo("../../kept/host/token");
    },
    "another clone's passphrase": () => {
      write("../clone/.serf/passphrase");
      linkTo("../../clone/.serf/passphrase");
    },
    "the user's own passphrase": (env) => {
      write(file);
      env["PULUMI_CONFIG_PASSPHRASE_FILE"] = file;
    },
    "Pulumi's logins": (env) => {
      write("../home/credentials.json");
      linkTo("../../home/credentials.json");
      env["PULUMI_HOME"] = "../home";
    },
    "the engine's TLS key": () => {
      write("certificates/key.pem");
      linkTo("../certificates/key.pem");
    },
    ...(process.platform === "linux" && {
      "the variables of the process": () => linkTo("/proc/self/environ"),
    }),
  };

  test.each(Object.entries(ways))("is refused with %s", (_, arrange) => {
    const env = {};
    arrange(env);
    const errors = errorsOf(values, env);
    expect(errors).toContainEqual(expect.stringMatching(`^${setting} reads ${path},.* secrets`));
    expect(errors.join()).not.toContain("MARKER");
  });

  test("is named if it leads out of the project", () => {
    write("../outside");
    linkTo("../../outside");
    expect(outsideSourceNotes(parseSettings(values, place))).toEqual([
      `${setting} reads ${file} (${parent}/outside), which is outside the project.`,
    ]);
  });
});

test.each([".serf/passphrase", "./.serf", "web/../.serf/state", "."])(
  "files must not have %s",
  (path) => {
    expect(errorsOf(valuesOf({ files: { "/p": path } }))).toEqual([
      expect.stringContaining(`groups.web.app.files reads ${path},`),
    ]);
  },
);

describe("hostFolders", () => {
  /** Throws if the mount is refused. */
  function warningsOf(source: string, env: NodeJS.ProcessEnv = {}, hosts = [defaultHost]) {
    const facts = { ...place, ...localFileFacts([], env) };
    const settings = parseSettings(valuesOf({ hostFolders: { "/host": `${source}:ro` } }), facts);
    const engines = hosts.map((host) => engineAt({ host }, "dockerHost"));
    return secretMountWarnings(settings, engines, facts.secretFileIn);
  }
  const expectWarning = (source: string, env: NodeJS.ProcessEnv = {}) =>
    expect(warningsOf(source, env)).toEqual([
      expect.stringMatching(`^groups.web.app.hostFolders reads ${source},.* secrets.* mount only`),
    ]);

  test.each([
    "project/.serf/passphrase",
    "project/.serf/state",
    "project",
    "project/web/..",
    ".",
    "link",
  ])("gets a warning for %s", (path) => {
    symlinkSync("project", "../link");
    expectWarning(`${parent}/${path}`);
  });

  test("gets a warning for the root folder, and names what is in it", () => {
    expect(warningsOf("/").join()).toContain(`in which ${parent}/project/.serf/passphrase holds`);
  });

  test("gets a warning for the project before its first deployment too", () => {
    rmSync(".serf", { recursive: true });
    expectWarning(`${parent}/project`);
  });

  test("gets a warning for a folder elsewhere with the passphrase or the state", () => {
    write("../keys/passphrase");
    expectWarning(`${parent}/keys`, { PULUMI_CONFIG_PASSPHRASE_FILE: "../keys/passphrase" });
    mkdirSync("../disk");
    renameSync(".serf/state", "../disk/kept");
    symlinkSync("../../disk/kept", ".serf/state");
    expectWarning(`${parent}/disk`);
  });

  test("may have any other folder, even with a link that only the host could follow", () => {
    symlinkSync(`${parent}/project/.serf/passphrase`, "web/link");
    expect(warningsOf(`${parent}/project/web`)).toEqual([]);
  });

  test.each([
    ["unix:///Users/me/.docker/run/docker.sock", true],
    ["tcp://127.0.0.1:2375", true],
    ["ssh://me@localhost", true],
    ["ssh://me@server.example", false],
  ])("with the engine %s names paths of this machine: %s", (host, isLocal) => {
    for (const hosts of [[host], ["ssh://a.example", host]]) {
      expect(warningsOf("/", {}, hosts)).toHaveLength(isLocal ? 1 : 0);
    }
  });
});

test("handlerFolder is searched for secrets in the folders that its links lead to", () => {
  write("shared/deep/a");
  symlinkSync("../shared", "web/shared");
  const values = valuesOf({}, { handlerFolder: "web" });
  expect(errorsOf(values)).toEqual([]);
  linkSync(".serf/passphrase", "shared/deep/b");
  expect(errorsOf(values).join()).toContain("in which web/shared/deep/b holds");
});

test("a review names a folder outside the project once", () => {
  for (const file of ["Dockerfile", "a", "b"]) write(`../shop/${file}`);
  const values = valuesOf({ build: "../shop", files: { "/p": `${parent}/shop` } });
  const notes = outsideSourceNotes(parseSettings(values, place));
  expect(notes).toEqual([
    expect.stringContaining(`files reads ${parent}/shop,`),
    expect.stringContaining(`build reads ../shop (${parent}/shop),`),
  ]);
  const facts = [...notes, ...notes].map((note) => ({ kind: "note", note }) as const);
  const diagnostics = [{ message: "another note" }];
  for (const review of [markdownReview, textReview]) {
    const text = review({ diagnostics, facts }, { stack: "dev" });
    expect(text.match(/shop.*outside the project/g)).toHaveLength(2);
    expect(text).not.toContain("another note");
  }
});

describe("a build context", () => {
  const secretFileIn = (path: string, others: readonly string[] = []) =>
    localFileFacts(others, {}).secretFileIn({ setting: "build", path, kind: "context" });

  test("has secrets if it is the project's folder, and none with only the app", () => {
    expect(secretFileIn(".")).toBe(".serf/passphrase");
    expect(secretFileIn("./web")).toBeUndefined();
  });

  test.each([
    [".", "site/.serf/passphrase"],
    [".serf", "site"],
  ])("has them as a link to %s", (target, expected) => {
    symlinkSync(target, "site");
    expect(secretFileIn("site")).toBe(expected);
  });

  test("must not have a link to them either, but may have one that leads nowhere", () => {
    symlinkSync("/only/in/the/image", "web/dangling");
    expect(secretFileIn("web")).toBeUndefined();
    symlinkSync("../.serf/passphrase", "web/link");
    expect(secretFileIn("web")).toBe("web/link");
  });

  test("is searched for those of another clone, and a backend of Pulumi's", () => {
    write("web/old/.serf/state/a.json");
    expect(secretFileIn("web")).toBe("web/old/.serf/state/a.json");
    rmSync("web/old", { recursive: true });
    write("web/state/.pulumi/stacks/dev.json");
    expect(secretFileIn("web")).toBe("web/state/.pulumi/stacks/dev.json");
  });

  test("is searched for a key that the user names by a link", () => {
    write("web/keys/key.pem");
    symlinkSync("web/keys", "certificates");
    expect(secretFileIn("web", ["certificates/key.pem", "missing"])).toBe("web/keys/key.pem");
  });

  test.each([
    ["leaves out what no builder gets", { ".dockerignore": ".serf\n" }, undefined],
    [
      "counts what the Dockerfile's own list lets in",
      { ".dockerignore": ".serf\n", "Dockerfile.dockerignore": "*.md\n" },
      ".serf/passphrase",
    ],
    [
      "counts what the older builder gets",
      { "Dockerfile.dockerignore": ".serf\n" },
      ".serf/passphrase",
    ],
    ["counts exceptions", { ".dockerignore": ".serf/*\n!.serf/passphrase\n" }, ".serf/passphrase"],
  ])("%s", (_, lists, expected) => {
    for (const [file, text] of Object.entries(lists)) write(file, text);
    expect(secretFileIn(".")).toBe(expected);
  });
});
