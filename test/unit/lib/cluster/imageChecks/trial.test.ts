// The checks of an image and of its handlers, which come before any member is replaced.
import { afterEach, beforeEach, expect, test } from "vitest";
import { checkHandlers } from "../../../../../lib/cluster/imageChecks/handlerCheck.ts";
import { checkImage } from "../../../../../lib/cluster/imageChecks/imageCheck.ts";
import { closeViews } from "../../../../../lib/cluster/membership/views.ts";
import { skipWaits } from "../../../support/clock.ts";
import { labels } from "../../../support/cluster.ts";
import { type FakeContainer, FakeEngine, refusal } from "../../../support/fakeEngine.ts";
import { memberIn, runAgent } from "../../../support/fakeMembers.ts";

let engine: FakeEngine;
let trial: FakeContainer;

beforeEach(() => {
  engine = new FakeEngine();
  trial = engine.addContainer("trial", { state: "created", addresses: { none: "127.0.0.1" } });
  engine.answers["POST /containers/create"] = () => ({ Id: trial.id });
  skipWaits();
});

afterEach(async () => {
  await closeViews();
  expect(engine.containers).toEqual([]);
});

const tryImage = () =>
  checkImage(engine, { image: "serf:2", limits: { memory: 64, cpus: 1 }, labels, timeout: 1 });

test("an image passes if its agent is alive", async () => {
  const agent = runAgent(trial, () => [memberIn(trial)]);
  await tryImage();
  expect(agent.commands).toContain("members-filtered");
});

test.each<[string, () => unknown]>([
  ["its agent did not answer within 1 s", () => undefined],
  ["its agent ended", () => (trial.onStart = () => (trial.state = "exited"))],
  [
    "its container does not start",
    () => (engine.answers["POST /containers/trial/start"] = refusal(400, "no such file")),
  ],
])("an image fails, with its log, if %s", async (reason, arrange) => {
  trial.log = "bad flag\n";
  arrange();
  await expect(tryImage()).rejects.toThrow(
    new RegExp(
      `^The image serf:2 was tried, and ${reason}.*so no member was replaced.*bad flag`,
      "s",
    ),
  );
});

function tryHandlers(StatusCode: number): Promise<void> {
  engine.answers["POST /containers/trial/wait"] = () => ({ StatusCode });
  const handlers = { reload: "groups.lb.handlers.reload" };
  return checkHandlers(engine, { image: "lb:1", subject: "groups.lb.workload", handlers, labels });
}

test("handlers pass if the check in their image does", () => tryHandlers(0));

test("a handler that cannot run is named by its setting", async () => {
  trial.log = "reload needs /bin/bash\n";
  await expect(tryHandlers(1)).rejects.toThrow(
    "Some handlers cannot run in the image of groups.lb.workload, so no member was changed:\n" +
      "  - groups.lb.handlers.reload needs /bin/bash\n",
  );
});
