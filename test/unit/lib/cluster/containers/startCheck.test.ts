import { expect, test } from "vitest";
import {
  type CheckedContainer,
  findStartErrors,
} from "../../../../../lib/cluster/containers/startCheck.ts";
import type { EngineImage } from "../../../../../lib/docker/images/pull.ts";
import { labels } from "../../../support/cluster.ts";
import { FakeEngine, refusal } from "../../../support/fakeEngine.ts";

const files = {
  "/etc/passwd": "root:x:0:0::/:/bin/sh\nwww-data:x:33:33::/:/bin/sh\n",
  "/etc/group": "staff:x:50:\n",
  "/bin/serve": "",
  "/app/bin/work": "",
  "/usr/bin/env": "",
  "/usr/bin/serve": "",
  "/bin/script": "#! /bin/serve -w\r\n",
  "/bin/crlf": "#!/bin/serve\r\n",
  "/bin/env-crlf": "#!/usr/bin/env serve\r\n",
  "/bin/bash-script": "#!/bin/bash\n",
  "/bin/python-script": "#!/usr/bin/env python3\n",
  "/bin/env-script": "#!/usr/bin/env serve\n",
  "/bin/loop": "#!/bin/loop\n",
  "/bin/link": "",
  "/bin/dangling": "",
  "/srv": "",
};

const stats = {
  // Docker skips this file on its way to /bin/serve.
  "/usr/bin/serve": { mode: 0o644 },
  "/bin/link": { linkTarget: "/usr/bin/serve" },
  "/bin/dangling": { linkTarget: "/data/start" },
  "/srv": { mode: 2 ** 31 + 0o755 },
};

const plain = {
  setting: "web",
  user: undefined,
  command: [],
  environment: {},
  files: {},
  uploads: [],
  added: [],
  mounts: [],
};

/** The setting `files` with one entry. With another target than the path, the entry is a folder. */
const withFile = (path: string, text = "", isExecutable = true, target = path) => ({
  files: { [target]: "./source" },
  uploads: [{ path, content: btoa(text), isExecutable }],
});

type Case = [container: Partial<CheckedContainer>, config: EngineImage["Config"]];

async function errorsOf([container, config]: Case, engine = new FakeEngine()): Promise<string[]> {
  engine.addImage("image", { config: { Cmd: ["serve"], ...config }, files, stats });
  const errors = await findStartErrors(engine, "image", { ...plain, ...container }, labels);
  expect(engine.containers).toEqual([]);
  return errors;
}

test("the image's HEALTHCHECK can be asked for only if it has one", async () => {
  const errorsWith = (...Test: string[]) =>
    errorsOf([{ usesImageCheck: true }, { Healthcheck: { Test } }]);
  expect(await errorsWith("CMD-SHELL", "true")).toEqual([]);
  for (const errors of [await errorsWith(), await errorsWith("NONE")])
    expect(errors).toEqual([expect.stringContaining("the image has no HEALTHCHECK")]);
});

test.for<Case>([
  [{ user: "www-data:staff" }, {}],
  [{ user: "77777:77777" }, { User: "absent" }],
  [{ user: "added", ...withFile("/etc/passwd") }, {}],
  [{ command: ["argument"] }, { Entrypoint: ["serve"] }],
  [{}, { Entrypoint: [""] }],
  [{ entrypoint: [""], command: ["serve"] }, { Entrypoint: ["absent"] }],
  [{ command: ["bin/work"] }, { WorkingDir: "/app" }],
  [{ command: ["./work"], workingDir: "/app/bin" }, {}],
  [{ command: ["work"] }, { Env: ["PATH=/app/bin"] }],
  [{ command: ["work"], environment: { PATH: "/app/bin" } }, {}],
  [{ command: ["work"], appendedPath: "/app/bin" }, { Env: ["PATH=/opt"] }],
  [{ command: ["env-script"] }, {}],
  [{ command: ["added"], added: ["/usr/bin/added"] }, {}],
  [{ command: ["/added/start"], added: ["/added"] }, {}],
  [{ command: ["/link/start"], mounts: ["/data"] }, {}],
  [{ command: ["start"], mounts: ["/usr/local"] }, {}],
  [{ command: ["script"] }, {}],
  [{ command: ["dangling"], mounts: ["/data"] }, {}],
  [{ command: ["link"], added: ["/usr/bin/serve"] }, {}],
  [{ command: ["bash-script"], added: ["/usr/bin/bash"] }, {}],
  [{ command: ["python-script"], added: ["/usr/bin/python3"] }, {}],
  [{ command: ["loop"] }, {}],
  [{ entrypoint: ["/start"], ...withFile("/start", "#!/bin/serve\n") }, {}],
  [{ entrypoint: ["/start"], ...withFile("/start", "#!/start\n") }, {}],
  [{ entrypoint: ["/usr/bin/serve"], ...withFile("/usr/bin/serve") }, {}],
  [{ entrypoint: ["start"], ...withFile("/usr/bin/start") }, {}],
  [withFile("/srv/index.html", "", false, "/srv"), {}],
  [withFile("/bin/link/a", "", false, "/bin/link"), {}],
  [{ ...withFile("/data/a"), mounts: ["/data"] }, {}],
])("%j passes", async (given) => {
  expect(await errorsOf(given)).toEqual([]);
});

test.for<[Case, string]>([
  [[{ user: "www" }, {}], 'web.user is "www", but the image has no such user in /etc/passwd'],
  [[{ user: "0:root" }, {}], "no such group in /etc/group"],
  [[{ user: "2147483648" }, {}], "an ID must be from 0 to 2147483647"],
  [[{ user: "-1" }, {}], "an ID must be from 0"],
  [[{}, { User: "app" }], 'web.user is not set, and the image\'s USER is "app", but'],
  [[{}, { Cmd: null }], "web.command is not set, and there is no entrypoint"],
  [[{ entrypoint: [""] }, {}], "web.command is not set"],
  [[{ command: [""] }, {}], 'web runs ""'],
  [
    [{ command: ["work"], mounts: ["/data"] }, {}],
    'runs "work", but the image has no such file in its PATH',
  ],
  [[{}, { Env: ["PATH=/app/bin"] }], 'runs "serve", but the image has no such file in its PATH'],
  [[{ environment: { PATH: "/app/bin" } }, {}], "no such file in its PATH"],
  [[{ command: ["/bin/env-script"], environment: { PATH: "/app/bin" } }, {}], 'needs "serve"'],
  [
    [{ needsShell: true }, {}],
    "web.secretEnvironment needs /bin/sh, which the image does not have",
  ],
  [[{ entrypoint: ["/serve"] }, {}], 'runs "/serve", but the image has no such file;'],
  [[{ command: ["serve --fast"] }, {}], "each argument must be an item of its own"],
  [[{ command: ["/usr/bin/serve"] }, {}], '"/usr/bin/serve" is not executable'],
  [[{ command: ["link"] }, {}], 'runs "link", but "/usr/bin/serve" is not executable'],
  [[{ command: ["/srv"] }, {}], '"/srv" is a folder'],
  [[{ command: ["crlf"], mounts: ["/data"] }, {}], '"/bin/crlf" has CRLF line endings'],
  [[{ command: ["env-crlf"] }, {}], "has CRLF line endings"],
  [[{ command: ["bash-script"] }, {}], 'needs "/bin/bash", which the image does not have'],
  [[{ command: ["python-script"] }, {}], 'needs "python3", which the image does not have'],
  [[{ command: ["dangling"] }, {}], "the image has no such file"],
  [[{ entrypoint: ["/start"], ...withFile("/start", "", false) }, {}], "run `chmod +x`"],
  [[{ entrypoint: ["/start"], ...withFile("/start", "#!/bin/serve\r\n") }, {}], "has CRLF"],
  [[{ entrypoint: ["/start"], ...withFile("/start", "#!/bin/bash\n") }, {}], 'needs "/bin/bash"'],
  [[withFile("/srv"), {}], "web.files has /srv: ./source, which is a file, but the container"],
  [[withFile("/data"), { Volumes: { "/data": {} } }], "the container has a folder there"],
  [[withFile("/etc/group/a", "", false, "/etc/group"), {}], "the image has a file there"],
])("%j is refused", async ([given, error]) => {
  expect(await errorsOf(given)).toEqual([expect.stringContaining(error)]);
});

test("a container that someone removes meanwhile proves nothing", async () => {
  const engine = new FakeEngine();
  engine.answers["POST /containers/create"] = () => ({ Id: "removed" });
  await expect(errorsOf([{}, {}], engine)).rejects.toThrow("no such object");
  engine.answers["POST /containers/create"] = refusal(500, "no space left");
  await expect(errorsOf([{}, {}], engine)).rejects.toThrow("no space left");
});
