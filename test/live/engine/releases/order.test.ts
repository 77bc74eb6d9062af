import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { serve } from "../../long/apps/scripted.ts";
import { containersWith } from "../../support/inspect.ts";
import { group, ReleaseBed } from "./bed.ts";

// An app starts when its command has finished, and with stopFirst when its previous instance is gone.
// The apps log what they do in a shared volume. The tests run in order.

const stack = "e2e-release-order";
const bed = new ReleaseBed(stack, "172.31.183", 19_406);

const note = (text: string) => `echo "${text}" >> /notes/log`;

const work = `${note("begin-$VERSION")}; trap 'sleep 1; ${note("end-$VERSION")}; exit' TERM
while :; do sleep 0.1; done`;

/** @param migration what the command `release` does after it has printed its version. */
function groups(version: number, migration = note("migrated-$VERSION"), web: object = {}) {
  const common = { environment: { VERSION: `v${version}` }, stopTimeout: 10, startTimeout: 20 };
  const release = ["sh", "-c", `echo "migrates to $VERSION"; ${migration}`];
  const app = { ...common, port: 8000, check: "/", release, ...web };
  const worker = { ...common, stopFirst: true, after: ["web"], minUptime: 1 };
  return {
    web: group(
      `${note("web-$VERSION")}; ${serve(8000)}`,
      { ...app, sharedVolumes: { notes: "/notes" } },
      2,
    ),
    worker: group(work, { ...worker, sharedVolumes: { "web/notes": "/notes" } }),
  };
}

const notes = async () => (await bed.exec("web", "cat /notes/log")).split("\n");

beforeAll(async () => {
  await bed.release(groups(1), { balancer: bed.balancer });
});

test.each([
  ["fails", "exit 3", {}, /groups\.web\.app\.release: the command exited with code 3\./],
  [
    "hangs",
    "exec sleep 1000",
    { releaseTimeout: 2, stopTimeout: 1 },
    /app\.release: the command has not ended after 2 s, which releaseTimeout allows, and was stopped\./,
  ],
])("nothing changes if the command %s", async (_, migration, web, expected) => {
  const before = await bed.running("web");
  const output = await bed.refuse(groups(2, migration, web), { balancer: bed.balancer });
  expect(output).toMatch(new RegExp(`${expected.source}[^]*migrates to v2`));
  expect(await bed.running("web")).toEqual(before);
  expect(await notes()).toEqual(["migrated-v1", "web-v1", "web-v1", "begin-v1"]);
  expect(await bed.page()).toBe("v1");
});

test("a worker that must not run twice stops before its replacement starts", async () => {
  for (const version of [3, 4]) await bed.release(groups(version), { balancer: bed.balancer });
  expect((await notes()).filter((note) => /begin|end/.test(note))).toEqual([
    "begin-v1",
    "end-v1",
    "begin-v3",
    "end-v3",
    "begin-v4",
  ]);
});

test("a release waits for a command that an interrupted one left running, and says so", async () => {
  const hangsLater = groups(4, "mkdir /first || exec sleep 1000", { stopTimeout: 1 });
  await bed.release(hangsLater, { balancer: bed.balancer });
  await docker(["start", ...(await containersWith(stack, { role: "release" }, "--all"))]);
  const next = groups(4, "true", { releaseTimeout: 10 });
  expect(await bed.release(next, { balancer: bed.balancer })).toMatch(
    /an interrupted `up` is still running; waiting for it\.[^]*was stopped\. It now runs again\./,
  );
});
