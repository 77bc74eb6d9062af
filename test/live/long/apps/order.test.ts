import { beforeAll, expect, test } from "vitest";
import { parse, stringify } from "yaml";
import { docker } from "../../../support/docker.ts";
import { containersWith, fieldOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

// Preconditions for starting an app: its dependencies are ready, a command has finished, the previous instance is gone.
// The database logs what the others did, in order. The tests run in order.

const stack = "e2e-order";
const port = 18_500;
const secret = `it's "$HOME" \`id\`\n\\n %s\n\n`;

/** Logs entries and serves them as a page. */
const database = `#!/bin/sh
mkdir -p /data /tmp/www/cgi-bin
touch /data/notes
ln -sf /data/notes /tmp/www/notes
printf '#!/bin/sh\\necho "$QUERY_STRING" >> /data/notes\\nprintf "\\\\r\\\\n"\\n' > /tmp/www/cgi-bin/note
chmod 755 /tmp/www/cgi-bin/note
sleep "\${DELAY:-0}"
exec httpd -f -p 8000 -h /tmp/www
`;

/** Does what its arguments say. */
const entry = `#!/bin/sh
note() { wget -qO- "http://db:8000/cgi-bin/note?$1" || exit 9; }
case $1 in
  migrate)
    echo "migrates to $VERSION"
    [ -z "$BREAKS" ] || { note "broken-$VERSION"; exit 3; }
    [ -z "$HANGS" ] || exec sleep 1000
    [ -z "$HANGS_LATER" ] || mkdir /tmp/first || exec sleep 1000
    note "migrated-$VERSION" ;;
  serve)
    note "web-$VERSION"
    mkdir /tmp/www
    printf %s "$DATABASE_URL" > /tmp/www/index.html
    exec httpd -f -p 8000 -h /tmp/www ;;
  work)
    note "begin-$VERSION"
    trap 'sleep 1; note "end-$VERSION"; exit' TERM
    while :; do sleep 0.1; done ;;
  *) exec "$@" ;;
esac
`;

const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });

interface Changes {
  readonly count?: number;
  readonly variables?: Readonly<Record<string, string>>;
  /** Other settings of the app. */
  readonly web?: object;
}

/** @param version the version of the app and of the worker that depends on it. */
function configure(version: number, { count = 2, variables, web }: Changes = {}): void {
  const environment = { VERSION: `v${version}` };
  const file = parse(project.read(`Pulumi.${stack}.yaml`)) as { config: Record<string, unknown> };
  const common = { build: "./site", stopTimeout: 5, startTimeout: 20 };
  const needs = { after: ["db"], secretEnvironment: { DATABASE_URL: "database" }, user: "1000" };
  file.config["serf:groups"] = {
    web: {
      count,
      app: {
        ...common,
        ...needs,
        port: 8000,
        check: "/",
        release: ["migrate"],
        environment: { ...environment, ...variables },
        ...web,
      },
    },
    worker: {
      count: 1,
      app: { ...common, command: ["work"], stopFirst: true, after: ["web"], environment },
    },
    db: { count: 1, app: { build: "./db", port: 8000, environment: { DELAY: "3" } } },
  };
  project.write(`Pulumi.${stack}.yaml`, stringify(file));
}

const start = () => project.succeed("start", "--stack", stack);

const fail = () => project.refuse("start", "--stack", stack);
const instances = (group: string) => containersWith(stack, { role: "app", group });

async function notes(): Promise<string[]> {
  const [db = ""] = await instances("db");
  return (await docker(["exec", db, "cat", "/data/notes"])).split("\n").filter(Boolean);
}

const expectNoChange = async () =>
  expect(await project.succeed("preview", "--stack", stack)).not.toMatch(
    /to (create|replace|update)/,
  );

const print = ["--", "sh", "-c", 'printf %s "$DATABASE_URL"'];

const page = async () => await (await fetch(`http://127.0.0.1:${port}/`)).text();

beforeAll(async () => {
  const steps = [
    "USER 0",
    "COPY program /program",
    "RUN chmod 755 /program && mkdir -p /tmp && chmod 1777 /tmp",
    'ENTRYPOINT ["/program"]',
  ];
  project.writeImage("site", [...steps, 'CMD ["serve"]'], { program: entry });
  project.writeImage("db", [...steps, "VOLUME /data"], { program: database });
  const busybox = "COPY --from=0 /bin/busybox /busybox";
  project.writeImage("bare", ["FROM scratch", busybox, 'ENTRYPOINT ["/busybox"]']);
  project.configure(stack, { hostAgent: false, joiners: 0, balancer: { port } });
  const set = ["config", "set", "--stack", stack, "--secret", "--path", "secrets.database"];
  await project.succeed("pulumi", ...set, "--", secret);
});

test("the first `up` starts the database, then the command, then the app, once each", async () => {
  configure(1);
  expect(await start()).toMatch(/app\.release: the command has succeeded\.[^]*migrates to v1/);
  expect(await notes()).toEqual(["migrated-v1", "web-v1", "web-v1", "begin-v1"]);
  await expectNoChange();
});

test("the app has its secret as a variable, which the engine does not show", async () => {
  expect(await page()).toBe(secret);
  const all = (await docker(["ps", "--all", "--quiet"])).trim().split("\n");
  expect(await docker(["inspect", ...all])).not.toContain("it's");
  expect(await project.succeed("shell", "--stack", stack, "web-1", ...print)).toBe(secret);
});

test("after a host restart each app waits for its dependencies", async () => {
  const all = (await Promise.all(["web", "worker", "db"].map(instances))).flat();
  const noted = (await notes()).length;
  await docker(["kill", ...all]);
  // The engine starts them in any order, and the database takes three seconds.
  await docker(["start", ...all]);
  const added = async () => (await notes()).slice(noted);
  await expect.poll(added, { timeout: 30_000, interval: 500 }).toHaveLength(3);
  const [first, ...others] = await added();
  // The worker waits for one of the two.
  expect([first, ...others.sort()]).toEqual(["web-v1", "begin-v1", "web-v1"]);
  const restarts = await docker(["inspect", "--format", "{{.RestartCount}}", ...all]);
  expect(restarts.trim().split("\n")).toEqual(["0", "0", "0", "0"]);
  expect(await page()).toBe(secret);
});

test("a one-off container has all of the app's settings, and is removed afterwards", async () => {
  const [web = ""] = await instances("web");
  // By image, because the containers of other tests come and go.
  const filter = `--filter=ancestor=${await fieldOf(web, "Image")}`;
  const containers = () => docker(["ps", "--all", "--quiet", filter]);
  const before = await containers();
  expect(before).not.toBe("");
  const run = (...command: string[]) =>
    project.run("shell", "--stack", stack, "--new", "web", ...command);
  expect((await run(...print)).output).toBe(secret);
  expect(
    await run("--", "sh", "-c", "id -u; wget -qO- http://db:8000/notes | head -n 1; exit 4"),
  ).toEqual({
    code: 4,
    output: "1000\nmigrated-v1\n",
  });
  await expect.poll(containers).toBe(before);
});

test("neither scaling up nor removing the command runs it again", async () => {
  await docker(["rm", ...(await containersWith(stack, { role: "release" }, "--all"))]);
  await expectNoChange();
  configure(1, { count: 3 });
  await start();
  expect((await notes()).slice(7)).toEqual(["web-v1"]);
});

test.each([
  ["BREAKS", {}, /groups\.web\.app\.release: the command exited with code 3\.[^]*migrates to v2/],
  [
    "HANGS",
    { releaseTimeout: 2 },
    /app\.release: the command has not ended after 2 s, which releaseTimeout allows, and was stopped\.[^]*migrates to v2/,
  ],
])("nothing changes if the command %s", async (variable, more, expected) => {
  const [before, noted] = [await instances("web"), await notes()];
  configure(2, { count: 3, variables: { [variable]: "1" }, web: more });
  expect(await fail()).toMatch(expected);
  expect(await instances("web")).toEqual(before);
  expect((await notes()).slice(noted.length).filter((note) => note !== "broken-v2")).toEqual([]);
  expect(await page()).toBe(secret);
});

test("a worker that must not run twice stops before its replacement starts", async () => {
  for (const version of [3, 4]) {
    configure(version);
    await start();
  }
  expect((await notes()).filter((note) => /begin|end/.test(note))).toEqual([
    "begin-v1",
    "begin-v1",
    "end-v1",
    "begin-v3",
    "end-v3",
    "begin-v4",
  ]);
});

test("`up` waits for a command that an interrupted `up` left running, and says so", async () => {
  configure(4, { variables: { HANGS_LATER: "1" } });
  await start();
  await docker(["start", ...(await containersWith(stack, { role: "release" }, "--all"))]);
  configure(4, { web: { releaseTimeout: 10 } });
  expect(await start()).toMatch(
    /an interrupted `up` is still running; waiting for it\.[^]*was stopped\. It now runs again\./,
  );
});

test("an image without a shell is refused with a clear error", async () => {
  const before = await instances("web");
  configure(4, { web: { build: "./bare", command: ["httpd", "-f", "-p", "8000"], release: [] } });
  expect(await fail()).toContain(
    "groups.web.app.secretEnvironment needs /bin/sh, which the image does not have; list the secrets",
  );
  expect(await instances("web")).toEqual(before);
});

test("an image without a shell starts immediately, and an `up` preserves the order", async () => {
  const bare = { build: "./bare", command: ["httpd", "-f", "-p", "8000"], check: "/busybox" };
  const web = { ...bare, release: [], secretEnvironment: {} };
  configure(4, { web });
  await start();
  await expectNoChange();
});

test("another variable replaces the secret one", async () => {
  configure(4, { variables: { DATABASE_URL: "plain" }, web: { secretEnvironment: {} } });
  await start();
  expect(await page()).toBe("plain");
  await project.succeed("stop", "--yes", "--volumes", "--stack", stack);
});
