import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { expect, test } from "vitest";
import { type Load, servedDuring } from "../../support/load.ts";
import { containersWith } from "../../support/inspect.ts";
import { group, ReleaseBed } from "./bed.ts";

// Several apps change in one release under constant load: either all of them change, or none. The tests run in order.

const stack = "e2e-release-switching";
const bed = new ReleaseBed(stack, "172.31.181", 19_402);
const { balancer } = bed;
const enough = 10_000;

/** Responds with its version. Variables set its dependencies, its delay and whether it exits. */
const script = `
mkdir -p /data /www && echo "$VERSION" >> /data/runs && cat /data/runs
[ -z "$NEEDS" ] || wget -qO- "http://$NEEDS:8000/" || exit 1
[ -z "$EXIT" ] || exit "$EXIT"
sleep "\${DELAY:-0}"
echo "$VERSION" > /www/index.html
httpd -f -p 8000 -h /www &
trap 'kill "$!"' TERM
wait
`;

function app(VERSION: string, variables: object = {}, settings: object = {}, count = 1) {
  const common = { port: 8000, check: "/", stopTimeout: 5, startTimeout: 20 };
  return group(script, { ...common, environment: { VERSION, ...variables }, ...settings }, count);
}

const shop = (version: number) => app(`shop ${version}`, {}, {}, 2);

const db = (version: number, variables: object = {}) =>
  app(`db ${version}`, variables, { tcp: 19_420, check: undefined, volumes: { data: "/data" } });

/** Runs the action under load, and expects no failed requests. */
async function underLoad<T>(work: () => Promise<T>): Promise<[T, Load["times"]]> {
  const { failures, times, done } = await servedDuring(bed.url, enough, work);
  expect(failures).toEqual({});
  return [done, times];
}

const running = () =>
  containersWith(stack, { role: "app" }, "--format", '{{.Label "serf.member"}}');

const runsOfDatabase = async () => (await bed.exec("db", "cat /data/runs")).split("\n");

test("an app starts together with its dependency in the first release", async () => {
  const groups = { shop: app("shop 1", { NEEDS: "db" }), db: db(1, { DELAY: "4" }) };
  await bed.release(groups, { balancer });
  expect(await running()).toEqual([`serf-${stack}-db-1`, `serf-${stack}-shop-1`]);
});

/** The responses to clients that connect during the action and send their request three seconds later. */
async function lateAnswers(work: () => Promise<unknown>): Promise<Set<string>> {
  const answers: Promise<string>[] = [];
  const opening = setInterval(() => answers.push(lateAnswer()), 100);
  await work().finally(() => clearInterval(opening));
  return new Set(await Promise.all(answers));
}

async function lateAnswer(): Promise<string> {
  const client = connect(balancer.port, "127.0.0.1");
  const request = "GET / HTTP/1.1\r\nhost: shop.example\r\nconnection: close\r\n\r\n";
  setTimeout(() => client.end(request), 3000);
  // Browsers open another connection if this one is closed.
  return (await text(client).catch(() => "")).split("\r\n")[0]!;
}

test("no request reaches the old version after the new one has responded", async () => {
  const release = () => bed.release({ shop: shop(2), db: db(2) }, { balancer });
  const [answers, times] = await underLoad(() => lateAnswers(release));
  answers.delete("");
  expect([...answers]).toEqual(["HTTP/1.1 200 OK"]);
  expect([...times.keys()]).toEqual(["shop 1", "shop 2"]);
  expect(times.get("shop 1")!.lastSent).toBeLessThan(times.get("shop 2")!.first);
});

// quick/apps.test.ts covers other failures, which abort a release in the same way.
test("nothing changes if another app exits", async () => {
  const before = await running();
  const blog = app("blog 3", { EXIT: "7" }, { path: "/blog" });
  const groups = { shop: shop(3), blog, db: db(3) };
  const [output, times] = await underLoad(() => bed.refuse(groups, { balancer }));
  expect(output).toMatch(/the instance blog-1 exited with code 7[^]*Its log ends:\s+blog 3/);
  expect(output).toContain("groups.blog.app.after");
  expect(await runsOfDatabase()).not.toContain("db 3");
  expect([...times.keys()]).toEqual(["shop 2"]);
  expect(await running()).toEqual(before);
  // The new version would be responding by now.
  expect([...(await underLoad(() => Promise.resolve()))[1].keys()]).toEqual(["shop 2"]);
});

test("a database that fails to start is rolled back to its previous version", async () => {
  const groups = { shop: shop(4), db: db(4, { EXIT: "1" }) };
  const [output, times] = await underLoad(() => bed.refuse(groups, { balancer }));
  expect(output).toContain("the instance db-1 exited with code 1");
  expect([...times.keys()]).toEqual(["shop 2"]);
  expect((await runsOfDatabase()).slice(-2)).toEqual(["db 4", "db 2"]);
});
