import { expect, test } from "vitest";
import { memberEventsType } from "../../../../lib/naming/resourceTypes.ts";
import { textReview } from "../../../../lib/review/markdown.ts";
import { deployed, previewOf } from "../../support/review.ts";

const declaring = (payload: string) => ({
  joiners: 0,
  maxUnavailable: 1,
  groups: { web: { count: 2, handlers: { hosts: "user:deploy" } } },
  events: [{ name: "deploy", payload }],
});

const steps = /web-1 +runs the events +step 1.*\n.*web-2 +runs the events +step 2/;

test("a review shows a changed payload, and the members that run it in their order", async () => {
  const preview = await previewOf(await deployed(declaring("1")), declaring("2"));
  const review = textReview(preview, { stack: "test", maxUnavailable: 1 });
  expect(review).toContain("The event deploy rolls out.");
  expect(review).toMatch(/events +deploy 1 +deploy 2/);
  expect(review).toMatch(steps);
  expect(review).not.toMatch(/seed +runs the events/);
});

test("it names those members again after the rollout has stopped", async () => {
  const [before, stopped] = [await deployed(declaring("1")), await deployed(declaring("2"))];
  const confirmed = before.declared.find(({ type }) => type === memberEventsType)!;
  const declared = stopped.declared.map((one) => (one.type === memberEventsType ? confirmed : one));
  const preview = await previewOf({ ...stopped, declared }, declaring("2"));
  expect(textReview(preview, { stack: "test", maxUnavailable: 1 })).toMatch(steps);
});

test("a revert after a stopped rollout names the event, which only members with another payload run", async () => {
  const [before, stopped] = [await deployed(declaring("1")), await deployed(declaring("2"))];
  const confirmed = before.declared.find(({ type }) => type === memberEventsType)!;
  const declared = stopped.declared.map((one) => (one.type === memberEventsType ? confirmed : one));
  const preview = await previewOf({ ...before, declared }, declaring("1"));
  const review = textReview(preview, { stack: "test", maxUnavailable: 1 });
  expect(review).toContain("The event deploy rolls out.");
  expect(review).toMatch(/web-2 +runs the events +step 2 +if it has another payload/);
});
