import { expect, test } from "vitest";
import { RateMeter } from "../../../../cli/drift/rates.ts";

test("a rate counts every request since the previous poll, unless that says nothing", () => {
  const meter = new RateMeter();
  const rateAt = (seconds: number, requests: number) =>
    meter.measure("web", { backend: "web", rate: 7, failed: 0, requests }, seconds * 1000).rate;
  expect(rateAt(0, 100), "the first poll").toBe(7);
  expect(rateAt(2, 120), "a burst").toBe(10);
  expect(rateAt(5, 121), "a single request").toBe(1);
  expect(rateAt(7, 121), "none").toBe(0);
  expect(rateAt(9, 3), "a reload").toBe(7);
  expect(rateAt(500, 9000), "nobody has looked for long").toBe(7);
});
