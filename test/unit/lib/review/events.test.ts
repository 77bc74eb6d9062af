import { describe, expect, test } from "vitest";
import { memberEventsType } from "../../../../lib/naming/resourceTypes.ts";
import { textReview } from "../../../../lib/review/markdown.ts";
import { type Config, deployed, previewOf } from "../../support/review.ts";

const declaring = (payload: string) => ({
  joiners: 0,
  maxUnavailable: 1,
  groups: { web: { count: 2, handlers: { hosts: "user:deploy" } } },
  events: [{ name: "deploy", payload }],
});

const steps = /web-1 +runs the events +step 1.*\n.*web-2 +runs the events +step 2/;

test("a review shows a changed payload, and the members that run it in their order", async () => {
  const preview = await previewOf(await deployed(declaring("1")), declaring("2"));
  const review = textReview(preview, { stack: "test" });
  expect(review).toContain("The event deploy rolls out: 1 → 2, in 2 steps, serf-test-web-1 first.");
  expect(review).toMatch(/events +deploy 1 +deploy 2/);
  expect(review).toMatch(steps);
  expect(review).not.toMatch(/seed +runs the events/);
});

test("it names those members again after the rollout has stopped", async () => {
  const [before, stopped] = [await deployed(declaring("1")), await deployed(declaring("2"))];
  const confirmed = before.declared.find(({ type }) => type === memberEventsType)!;
  const declared = stopped.declared.map((one) => (one.type === memberEventsType ? confirmed : one));
  const preview = await previewOf({ ...stopped, declared }, declaring("2"));
  expect(textReview(preview, { stack: "test" })).toMatch(steps);
});

test("a revert after a stopped rollout names the event, which only members with another payload run", async () => {
  const [before, stopped] = [await deployed(declaring("1")), await deployed(declaring("2"))];
  const confirmed = before.declared.find(({ type }) => type === memberEventsType)!;
  const declared = stopped.declared.map((one) => (one.type === memberEventsType ? confirmed : one));
  const preview = await previewOf({ ...before, declared }, declaring("1"));
  const review = textReview(preview, { stack: "test" });
  expect(review).toContain("The event deploy rolls out: 2 → 1, in 2 steps");
  expect(review).toMatch(/web-2 +runs the events +step 2 +if it has another payload/);
});

describe("with the default of maxUnavailable", () => {
  const config = (event: object, more: object = {}) => ({
    joiners: 0,
    groups: {
      web: { count: 8, handlers: { hosts: "user:deploy" } },
      solo: { count: 1, handlers: { hosts: "user:deploy" } },
    },
    events: [{ name: "deploy", payload: "1", ...event }],
    ...more,
  });
  const reviewOf = async (before: Config, after: Config) =>
    textReview(await previewOf(await deployed(before), after), { stack: "test" });
  const stepsIn = (review: string) =>
    [...review.matchAll(/serf-test-(\S+) +runs the events +(?:step (\d)|at once)/g)]
      .map(([, name, step = "1"]) => `${step}:${name!}`)
      .join(" ");

  test("a payload reaches one member of a group, and then a quarter at a time", async () => {
    const review = await reviewOf(config({}), config({ payload: "2" }));
    expect(stepsIn(review)).toBe(
      "1:solo-1 1:web-1 2:web-2 2:web-3 3:web-4 3:web-5 4:web-6 4:web-7 5:web-8",
    );
    expect(review).not.toContain("CAUTION");
  });

  test("`all` gives it to all at once, with a caution", async () => {
    const all = { maxUnavailable: "all" };
    expect(await reviewOf(config({}, all), config({ payload: "2" }, all))).toMatch(
      /CAUTION: All 8 members of web run the events at the same time/,
    );
  });

  test("a canary reaches one member, and the review says who runs what", async () => {
    const review = await reviewOf(config({}), config({ canary: "2" }));
    expect(stepsIn(review)).toBe("1:web-1");
    expect(review).toContain("The event deploy rolls out.");
    expect(review).toContain("has the canary 2 on serf-test-web-1, and 1 on all other members");
    expect(review).toMatch(/events +deploy 1 +deploy 1 \(canary 2\)/);
  });

  test("its promotion leaves it alone, and its removal only concerns it", async () => {
    const promotion = await reviewOf(config({ canary: "2" }), config({ payload: "2" }));
    expect(stepsIn(promotion)).toBe(
      "1:solo-1 1:web-2 1:web-3 2:web-4 2:web-5 3:web-6 3:web-7 4:web-8",
    );
    expect(stepsIn(await reviewOf(config({ canary: "2" }), config({})))).toBe("1:web-1");
  });

  test("a canary that no member can run is said to have no effect", async () => {
    const groups = { solo: { count: 1, handlers: { hosts: "user:deploy" } } };
    const review = await reviewOf(config({}, { groups }), config({ canary: "2" }, { groups }));
    expect(review).toContain("No member runs the canary 2");
  });
});
