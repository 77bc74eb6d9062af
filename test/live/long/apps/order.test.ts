import { cpSync } from "node:fs";
import { beforeAll, describe, expect, test } from "vitest";
import { parse, stringify } from "yaml";
import { docker } from "../../../support/docker.ts";
import { bareImageSteps } from "../../support/baseImages.ts";
import { containersWith, fieldOf } from "../../support/inspect.ts";
import { runIn } from "../../support/installedProgram.ts";
import { projectWith } from "../../support/stack.ts";

// Preconditions for starting an app: its dependencies are ready, and its command has finished.
// The database logs what the others did, in order. engine/releases/order.test.ts has commands that fail. The tests run in order.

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
    note "migrated-$VERSION" ;;
  serve)
    note "web-$VERSION"
    mkdir /tmp/www
    printf %s "$DATABASE_URL" > /tmp/www/index.html
    exec httpd -f -p 8000 -h /tmp/www ;;
  work)
    note "begin-$VERSION"
    trap exit TERM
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
  readonly worker?: object;
}

function configure({ count = 2, variables, web, worker }: Changes = {}): void {
  const environment = { VERSION: "v1" };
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
      app: {
        ...common,
        command: ["work"],
        stopFirst: true,
        after: ["web"],
        environment,
        ...worker,
      },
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

/** Pulumi's summary is all that remains on a terminal. */
const summaryOf = (output: string) => output.split("Diagnostics:")[1] ?? "";

const migrationsIn = (output: string) =>
  summaryOf(output).match(/^\s+migrates to v1$/gm)?.length ?? 0;

const removeCommand = async () =>
  docker(["rm", ...(await containersWith(stack, { role: "release" }, "--all"))]);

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
  project.writeImage("bare", bareImageSteps);
  project.configure(stack, { hostAgent: false, joiners: 0, balancer: { port } });
  const set = ["config", "set", "--stack", stack, "--secret", "--path", "secrets.database"];
  await project.succeed("pulumi", ...set, "--", secret);
});

test("the first `up` starts the database, then the command, then the app, once each", async () => {
  configure();
  const output = await start();
  expect(output).toMatch(/app\.release: the command has succeeded\.[^]*migrates to v1/);
  expect(migrationsIn(output)).toBe(1);
  expect(await notes()).toEqual(["migrated-v1", "web-v1", "web-v1", "begin-v1"]);
});

test("the app has its secret as a variable, which the engine does not show", async () => {
  expect(await page()).toBe(secret);
  const all = await containersWith(stack, {}, "--all");
  expect(await docker(["inspect", ...all])).not.toContain("it's");
});

test("`npm run shell` has that variable too, and prints nothing but the command's output, as a dump needs", async () => {
  cpSync(".npmrc", project.path(".npmrc"));
  const own = Object.entries(process.env).filter(([name]) => !/^(npm|PULUMI)_/i.test(name));
  const shell = ["npm", "run", "shell", "--", "--stack", stack, "web-1", ...print];
  expect(await runIn(project.dir, shell, { env: Object.fromEntries(own), timeout: 60_000 })).toBe(
    secret,
  );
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

test("an `up` without changes neither misses the command's container nor shows its output again", async () => {
  await removeCommand();
  const up = ["up", "--yes", "--skip-preview", "--expect-no-changes", "--stack", stack];
  expect(migrationsIn(await project.succeed("pulumi", ...up))).toBe(0);
});

const plain = { variables: { DATABASE_URL: "plain" }, web: { secretEnvironment: {} } };

test("a failed release shows the command's output once, before the error", async () => {
  configure({ ...plain, worker: { command: ["false"] } });
  const output = await fail();
  expect(migrationsIn(output)).toBe(1);
  expect(summaryOf(output)).toMatch(/migrates[^]*worker-1 exited with code 1/);
});

test("the next attempt shows only its own, and another variable replaces the secret one", async () => {
  configure(plain);
  // The state has the same text from the first `up`.
  expect(migrationsIn(await start())).toBe(1);
  expect(await page()).toBe("plain");
});

test("scaling up does not run the command again, even if its container was removed", async () => {
  await removeCommand();
  const noted = (await notes()).length;
  configure({ ...plain, count: 3 });
  await start();
  expect((await notes()).slice(noted)).toEqual(["web-v1"]);
});

describe("an image without a shell", () => {
  const command = ["httpd", "-f", "-p", "8000"];
  const bare = { build: "./bare", command, check: "/busybox", release: [] };
  const needsShell =
    "groups.web.app.secretEnvironment needs /bin/sh, which the image does not have; list the secrets";

  test("is refused with secretEnvironment as soon as it is built", async () => {
    const before = await instances("web");
    configure({ web: bare });
    expect(await fail()).toContain(needsShell);
    expect(await instances("web")).toEqual(before);
  });

  test("starts immediately, and an `up` preserves the order", async () => {
    configure({ web: { ...bare, secretEnvironment: {} } });
    await start();
    await project.succeed(
      "pulumi",
      "preview",
      "--refresh",
      "--expect-no-changes",
      "--stack",
      stack,
    );
  });

  test("is refused with secretEnvironment by a preview once it runs", async () => {
    const before = await containersWith(stack, {}, "--all");
    configure({ web: bare });
    expect(await project.refuse("preview", "--stack", stack)).toContain(needsShell);
    expect(await containersWith(stack, {}, "--all")).toEqual(before);
  });
});
