import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { type Load, servedDuring } from "../../support/load.ts";
import { containersWith } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

// Several apps change in one `up` under constant load: either all of them change, or none. The tests run in order.

const stack = "e2e-release";
const port = 18_607;
const url = `http://127.0.0.1:${port}/`;
const enough = 10_000;

const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });

/** Responds with its version. Variables set its dependencies, its delay and whether it exits. */
const serve = `
mkdir -p /data /tmp/www/api && echo "$VERSION" >> /data/runs && cat /data/runs
[ -z "$NEEDS" ] || wget -qO- "http://$NEEDS:8000/" || exit 1
[ -z "$EXIT" ] || exit "$EXIT"
sleep "\${DELAY:-0}"
echo "$VERSION" | tee /tmp/www/index.html /tmp/www/api/index.html
httpd -f -p 8000 -h /tmp/www &
trap 'kill "$!"' TERM
wait
`;

interface TestApp {
  readonly version: number;
  readonly count?: number;
  readonly environment?: object;
  readonly [setting: string]: unknown;
}

function configure(apps: Readonly<Record<string, TestApp>>): void {
  const groups = Object.entries(apps).map(([name, { version, count = 1, environment, ...app }]) => {
    const common = { build: "./site", port: 8000, check: "/", stopTimeout: 5, startTimeout: 10 };
    const variables = { VERSION: `${name} ${version}`, ...environment };
    return [name, { count, app: { ...common, ...app, environment: variables } }];
  });
  project.configure(stack, {
    hostAgent: false,
    joiners: 0,
    groups: Object.fromEntries(groups) as object,
    balancer: { port },
  });
}

const start = () => project.succeed("start", "--stack", stack);

const fail = () => project.refuse("start", "--stack", stack);

/** Runs the action under load, and expects no failed requests. */
async function underLoad<T>(path: string, work: () => Promise<T>): Promise<[T, Load["times"]]> {
  const { failures, times, done } = await servedDuring(`${url}${path}`, enough, work);
  expect(failures).toEqual({});
  return [done, times];
}

const running = () =>
  containersWith(stack, { role: "app" }, "--format", '{{.Label "serf.member"}}');

/** What an app has logged about its runs, in the volume that its image declares. */
async function runsOf(group: string): Promise<string[]> {
  const [id = ""] = await containersWith(stack, { role: "app", group });
  return (await docker(["exec", id, "cat", "/data/runs"])).trim().split("\n");
}

const member = (name: string) => `serf-${stack}-${name}`;

const tag = "serf-e2e-release-tag:latest";

const db = { version: 1, build: "./db", tcp: 18_143, check: undefined };

beforeAll(() => {
  const steps = ["USER 0", "COPY serve /serve", 'ENTRYPOINT ["sh", "/serve"]'];
  // The engine creates a volume for it, which does not count as data.
  project.writeImage("site", [...steps, "VOLUME /tmp"], { serve });
  project.writeImage("db", [...steps, "VOLUME /data"], { serve });
});

afterAll(() => docker(["image", "rm", "--force", tag, `${tag}-next`]));

test("an app starts together with its dependency in the first `up`", async () => {
  const shop = { version: 1, environment: { NEEDS: "db" } };
  configure({ shop, db: { ...db, environment: { DELAY: 4 } } });
  await start();
  expect(await running()).toEqual([member("db-1"), member("shop-1")]);
});

/** The responses to clients that connect during the action and send their request three seconds later. */
async function lateAnswers(work: () => Promise<unknown>): Promise<Set<string>> {
  const answers: Promise<string>[] = [];
  const opening = setInterval(() => answers.push(lateAnswer()), 100);
  await work().finally(() => clearInterval(opening));
  return new Set(await Promise.all(answers));
}

async function lateAnswer(): Promise<string> {
  const client = connect(port, "127.0.0.1");
  const request = "GET / HTTP/1.1\r\nhost: shop.example\r\nconnection: close\r\n\r\n";
  setTimeout(() => client.end(request), 3000);
  // Browsers open another connection if this one is closed.
  return (await text(client).catch(() => "")).split("\r\n")[0]!;
}

test("no request reaches the old version after the new one has responded", async () => {
  configure({ shop: { version: 2, count: 2 }, db });
  const [, times] = await underLoad("", async () => {
    const answers = await lateAnswers(start);
    answers.delete("");
    expect([...answers]).toEqual(["HTTP/1.1 200 OK"]);
  });
  expect([...times.keys()]).toEqual(["shop 1", "shop 2"]);
  expect(times.get("shop 1")!.lastSent).toBeLessThan(times.get("shop 2")!.first);
});

test("data in a volume that the image declares is preserved", async () => {
  configure({ shop: { version: 2, count: 2 }, db: { ...db, version: 2 } });
  await underLoad("", start);
  expect(await runsOf("db")).toEqual(["db 1", "db 1", "db 2"]);
});

// quick/apps.test.ts covers other failures, which abort a release in the same way.
test("nothing changes if another app exits", async () => {
  const before = await running();
  const blog = { version: 3, path: "/blog", environment: { EXIT: 7 } };
  configure({ shop: { version: 3, count: 2 }, blog, db: { ...db, version: 3 } });
  const [output, times] = await underLoad("", fail);
  expect(output).toMatch(/the instance blog-1 exited with code 7[^]*Its log ends:\s+blog 3/);
  expect(output).toContain("groups.blog.app.after");
  expect(await runsOf("db")).not.toContain("db 3");
  expect([...times.keys()]).toEqual(["shop 2"]);
  expect(await running()).toEqual(before);
  // The new version would be responding by now.
  expect([...(await underLoad("", () => Promise.resolve()))[1].keys()]).toEqual(["shop 2"]);
});

test("a database that fails to start is rolled back to its previous version", async () => {
  const broken = { ...db, version: 4, environment: { EXIT: 1 } };
  configure({ shop: { version: 4, count: 2 }, db: broken });
  const [output, times] = await underLoad("", fail);
  expect(output).toContain("the instance db-1 exited with code 1");
  expect([...times.keys()]).toEqual(["shop 2"]);
  expect((await runsOf("db")).slice(-2)).toEqual(["db 4", "db 2"]);
});

test("a group is renamed, and a new group takes over a path", async () => {
  configure({ store: { version: 5, count: 2 }, api: { version: 5, path: "/api" }, db });
  const [, times] = await underLoad("api/", start);
  expect([...times.keys()]).toEqual(["shop 2", "api 5"]);
  expect(times.get("shop 2")!.lastSent).toBeLessThan(times.get("api 5")!.first);
  expect(await running()).toEqual(["api-1", "db-1", "store-1", "store-2"].map(member));
});

test("a tag that points to a different image counts as a new version", async () => {
  const [container = ""] = await containersWith(stack, { role: "app", member: member("store-1") });
  const entry = 'ENTRYPOINT ["sh", "-c", "VERSION=moved exec sh /serve"]';
  await docker(["commit", container, tag]);
  await docker(["commit", "--change", entry, container, `${tag}-next`]);
  const image = { build: undefined, image: tag };
  configure({ store: { version: 5, ...image }, db });
  await start();
  expect(await project.succeed("preview", "--stack", stack)).not.toMatch(/to (create|replace)/);
  await docker(["tag", `${tag}-next`, tag]);
  expect(await project.succeed("preview", "--stack", stack)).toMatch(/store-1-app replace/);
  const [, times] = await underLoad("", start);
  expect([...times.keys()]).toEqual(["store 5", "moved"]);
  await project.succeed("stop", "--yes", "--volumes", "--stack", stack);
});
