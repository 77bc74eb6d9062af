import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { unknownString } from "../../../../lib/naming/resourceTypes.ts";
import { markdownReview, textReview } from "../../../../lib/review/markdown.ts";
import { parsePreview, type Preview } from "../../../../lib/review/preview.ts";
import { withEachValueReplaced } from "../../support/replacedValues.ts";

// Any input of any resource can be unknown or secret in a preview, and so can any part of one.

const folder = join(import.meta.dirname, "previews");

/** The preview with one value hidden, for each value in the inputs of each step. */
function* withEachInputHidden(preview: Preview): Generator<Preview> {
  const { steps = [] } = preview;
  const ways = [
    { hidden: unknownString, states: ["newState"] },
    { hidden: "[secret]", states: ["newState", "oldState"] },
  ] as const;
  for (const [index, step] of steps.entries()) {
    for (const { hidden, states } of ways) {
      for (const state of states) {
        for (const inputs of withEachValueReplaced(step[state]?.inputs, hidden)) {
          const changed = { ...step, [state]: { ...step[state], inputs } };
          yield { ...preview, steps: steps.with(index, changed) };
        }
      }
    }
  }
}

test.each(readdirSync(folder).filter((file) => file !== "fault.json"))(
  "%s has a readable review with any input unknown or secret",
  (file) => {
    const preview = parsePreview(readFileSync(join(folder, file), "utf8"))!;
    const stack = { stack: "cap" };
    const reviews = [...withEachInputHidden(preview)].map(
      (hidden) => markdownReview(hidden, stack) + textReview(hidden, stack),
    );
    expect(reviews.length).toBeGreaterThan(10);
    const garbage = new RegExp(`.*(${unknownString}|undefined|NaN|\\[object).*`);
    expect([...new Set(reviews.flatMap((review) => garbage.exec(review)?.[0] ?? []))]).toEqual([]);
  },
);
