import { describe, expect, test } from "vitest";
import {
  commentOf,
  type CommentParts,
  marker,
  maxCharacters,
  type Review,
} from "../../../../github/support/review.ts";

const runUrl = "https://github.com/acme/serf/actions/runs/1";
const commit = "a".repeat(40);
const whole = "has the whole reviews";

function review(stack: string, changes: Partial<Review> = {}): Review {
  return {
    stack,
    verdict: `1 member of ${stack} joins.`,
    cautions: [],
    lead: `The table of ${stack}.`,
    changes: `The list of ${stack}.`,
    ...changes,
  };
}

function comment(reviews: readonly Review[], parts: Partial<CommentParts> = {}): string {
  return commentOf({ reviews, writtenFor: undefined, commit, runUrl, ...parts });
}

/** The published part of a stack's review below its verdict. */
const published = (stack: string) =>
  `The table of ${stack}.\n\n<details><summary>All changes</summary>\n\nThe list of ${stack}.\n\n</details>`;

describe("the comment", () => {
  test("shows one review as it is", () => {
    const footer = `<sub>Review of commit ${commit} by [this run](${runUrl}).</sub>`;
    const parts = [marker, "- `dev`: 1 member of dev joins.", published("dev"), footer];
    expect(comment([review("dev")])).toBe(parts.join("\n\n"));
  });

  test("begins with all verdicts in the order of the roll-out, and folds the reviews", () => {
    const cautions = ["The volume serf-prod-data is deleted."];
    const fold = (stack: string) =>
      `<details><summary>Stack <code>${stack}</code></summary>\n\n${published(stack)}\n\n</details>`;
    const parts = [
      marker,
      "- `dev`: 1 member of dev joins.\n" +
        "- `prod`: 1 member of prod joins. **Caution: The volume serf-prod-data is deleted.**",
      ...["dev", "prod"].map(fold),
      `<sub>Reviewed by [this run](${runUrl}).</sub>`,
    ];
    const text = comment([review("prod", { cautions }), review("dev")], { commit: undefined });
    expect(text).toBe(parts.join("\n\n"));
  });
});

describe("a comment that is too long", () => {
  const long = "x".repeat(60_000);

  test("loses the longest list of changes first", () => {
    const text = comment([
      review("dev", { changes: "y".repeat(20_000) }),
      review("prod", { changes: long }),
    ]);
    expect(text.length).toBeLessThanOrEqual(maxCharacters);
    expect(text).toContain("The table of prod.");
    expect(text).toContain("yyy");
    expect(text).not.toContain("xxx");
    expect(text).toContain(`[the job's summary](${runUrl}) ${whole}`);
  });

  test("loses tables then, but no verdict", () => {
    const stacks = ["a", "b", "c"].map((stack) =>
      review(stack, { lead: long, changes: undefined }),
    );
    const text = comment(stacks, { runUrl: undefined });
    expect(text.length).toBeLessThanOrEqual(maxCharacters);
    expect(text.match(/xxx<\/details>|x\n\n<\/details>/g)).toHaveLength(1);
    for (const { verdict } of stacks) expect(text).toContain(verdict);
    expect(text).toContain(`the job's summary ${whole}`);
  });

  test("is cut when not even the verdicts fit", () => {
    const verdict = "v".repeat(300);
    const stacks = Array.from({ length: 230 }, (_, index) => review(`s${index}`, { verdict }));
    const text = comment(stacks);
    expect(text.length).toBeLessThanOrEqual(maxCharacters);
    expect(text).toMatch(/- … and \d+ more stacks\n\n<sub>/);
    // As many as fit.
    expect(text.split(verdict).length).toBeGreaterThan(200);
  });

  test.each([65_000, 65_300, 65_400, 65_500, 65_536, 65_600])(
    "fits with a list of %i",
    (length) => {
      expect(comment([review("dev", { changes: "z".repeat(length) })]).length).toBeLessThanOrEqual(
        maxCharacters,
      );
    },
  );
});
