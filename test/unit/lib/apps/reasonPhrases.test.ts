import { expect, test } from "vitest";
import { withoutCustomReasons } from "../../../../lib/apps/reasonPhrases.ts";

test("a balancer's reports keep standard reason phrases, and lose those that an app has made up", () => {
  const reports = (phrase: string) =>
    `10.0.0.2 of web is down: answered 500${phrase}\n10.0.0.3 of web is down: answered 404 NOT FOUND`;
  expect(withoutCustomReasons(reports(" no login with\rs3cret"))).toBe(reports(""));
});
