import { beforeAll, expect, test, vi } from "vitest";
import type { Status } from "../../../../cli/status/types.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { eventsDuring } from "../../support/engineEvents.ts";
import { containersOf } from "../../support/inspect.ts";
import { atOnce, PlainPulumi } from "../../support/plainPulumi.ts";
import { projectWith } from "../../support/stack.ts";

// Changes that wait for readiness, and the ways out of those that fail, under plain Pulumi. The tests run in order.
// `test/unit/lib/cluster/rollout` has the many cases.

const stack = "e2e-workload-rollout";
const named = (member: string) => `serf-${stack}-${member}`;

const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const pulumi = new PlainPulumi(project, stack);

let image: string;

const shell = (script: string) => ["sh", "-c", `trap exit TERM; ${script}; sleep 9999 & wait`];
const exitOnce = "[ -e /once ] || { touch /once; sleep 3; echo out of luck; exit 3; }";

/** Is ready only while two members have the tag `votes`. */
const db = (count: number, script: string) => ({
  count,
  workload: {
    image,
    command: shell(`serf tags -set votes=yes; ${script}`),
    joinFirst: true,
    checkCommand: "test $(serf members -status alive -tag votes=yes | wc -l) -ge 2",
    volumes: { data: "/data" },
    startTimeout: 90,
  },
});

const web = (script: string, startTimeout = 90) => ({
  count: 1,
  workload: { image, command: shell(script), port: 8000, startTimeout },
});

const serve = "httpd -p 8000";
const convergenceTimeout = 30;

function configure(groups: object, more: object = {}): void {
  project.configure(stack, { joiners: 0, hostAgent: false, convergenceTimeout, groups, ...more });
}

/** The output of an `up`, and the members that it has replaced. */
async function up(outcome: "succeed" | "fail") {
  const before = await containersOf(stack);
  const output = await pulumi[outcome]("up", ...atOnce);
  const replaced = Object.entries(await containersOf(stack))
    .filter(([name, id]) => name in before && before[name] !== id)
    .map(([name]) => name.replace(named(""), ""));
  return { output, replaced: replaced.sort() };
}

beforeAll(async () => {
  image = await busyboxImage();
  configure({ db: db(4, "echo one"), web: web(`sleep ${convergenceTimeout + 8}; ${serve}`) });
  await pulumi.select();
});

test("members that need each other, or longer than convergenceTimeout, come up, and their tag is no drift", async () => {
  await up("succeed");
  expect(await project.succeed("status", "--stack", stack)).toMatch(
    /MEMBERS +READY.*\ndb +4 of 4 +4 of 4\n/s,
  );
});

test("a member that restarts within minUptime stops its group's change, but not that of another group", async () => {
  configure({ db: db(4, exitOnce), web: web(serve) });
  const { output, replaced } = await up("fail");
  expect(output).toMatch(/has stopped.*db-1: its container exited once.*out of luck/s);
  expect(replaced).toEqual(["db-1", "web-1"]);
});

test("`status` says why members are not ready", async () => {
  const removeVote = (index: number) =>
    docker(["exec", named(`db-${index}`), "serf", "tags", "-delete", "votes"]);
  const ready = (index: number) =>
    docker(["exec", named(`db-${index}`), "/usr/local/libexec/serf-member", "ready"]);
  await expect.poll(() => ready(1), { timeout: 60_000 }).toBe("");
  for (const index of [1, 2, 3, 4]) await removeVote(index);
  for (const index of [1, 2, 3, 4])
    await vi.waitFor(async () => expect(await ready(index)).not.toBe(""), { timeout: 60_000 });
  const { groups, members } = JSON.parse(
    await project.exit(1, "status", "--json", "--stack", stack),
  ) as Status;
  expect(groups).toContainEqual({ group: "db", expected: 4, alive: 4, ready: 0 });
  expect(members.find(({ name }) => name === named("db-2"))?.workload).toEqual({
    isReady: false,
    failure: expect.stringContaining("fails its checkCommand") as string,
  });
});

test("one `up` repairs a group without a quorum, and then removes its surplus members from the highest down", async () => {
  configure({ db: db(2, "echo two"), web: web(serve) }, { maxUnavailable: 1 });
  const repair = async () => expect((await up("succeed")).replaced).toEqual(["db-1", "db-2"]);
  const format = "{{.Action}} {{.Actor.Attributes.name}}";
  const events = await eventsDuring(stack, ["kill", "destroy"], format, repair);
  const ofSurplus = events
    .map((event) => event.replace(named(""), ""))
    .filter((event) => /db-[34]$/.test(event));
  expect([...new Set(ofSurplus)]).toEqual([
    "kill db-4",
    "destroy db-4",
    "kill db-3",
    "destroy db-3",
  ]);
});

test("a restart fails an `up` that replaces all at once, and the next fails while the workload is not ready", async () => {
  configure({ db: db(2, "echo two"), web: web(`${serve}; ${exitOnce}`, 25) });
  expect((await up("fail")).output).toMatch(
    /did not keep running.*web-1: its container exited once.*out of luck/s,
  );
  // The `up` fails as soon as the container has restarted, which may be before its server runs.
  await vi.waitFor(() => docker(["exec", named("web-1"), "killall", "httpd"]), 30_000);
  const { output, replaced } = await up("fail");
  expect(output).toMatch(/not ready after 30 s.*web-1: its workload does not accept connections/s);
  expect(replaced).toEqual([]);
});

test("a broken group blocks neither its removal nor a rolling change, in which the peers lose their quorum", async () => {
  configure({ db: db(2, "echo three") }, { maxUnavailable: 1 });
  const { output } = await up("succeed");
  expect(output).toMatch(/db-1 came up; 1 of 2.*db-2 came up; 2 of 2/s);
  expect(Object.keys(await containersOf(stack))).not.toContain(named("web-1"));
  await pulumi.succeed("preview", "--expect-no-changes");
});
