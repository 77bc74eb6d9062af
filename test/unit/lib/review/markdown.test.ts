import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { commentOf, parseReview } from "../../../../github/support/review.ts";
import {
  failedReview,
  markdownReview,
  maxCharacters,
  textReview,
} from "../../../../lib/review/markdown.ts";
import { parsePreview, type PreviewStep, reasonOf } from "../../../../lib/review/preview.ts";
import { withGraph } from "./graph.ts";

/** Shortened previews of the recorded stacks; `test/live/quick/released/recordPreviews.ts` makes them. */
const folder = join(import.meta.dirname, "previews");
const previewOf = (name: string) =>
  parsePreview(readFileSync(join(folder, `${name}.json`), "utf8"))!;
const all = { stack: "cap" };

const names = readdirSync(folder).map((file) => file.replace(/\.json$/, ""));

test.each(names.filter((name) => name !== "fault"))("%s", async (name) => {
  const of = { stack: "cap", maxUnavailable: name === "rolling" ? 2 : undefined };
  const preview = withGraph(previewOf(name), of.maxUnavailable);
  const review = markdownReview(preview, of);
  await expect(review).toMatchFileSnapshot(`reviews/${name}.md`);
  const [verdict = ""] = textReview(preview, of).split("\n");
  expect(review).toContain(`**${verdict}**`);
  expect(review).not.toContain("SERF_CONFIGURATIONS");
});

test("a data volume that is deleted with the stack is highlighted, and a retained one is not", () => {
  const step = (retainOnDelete: boolean): PreviewStep => ({
    op: "delete",
    urn: "urn:pulumi:cap::serf::serf:cluster:Storage$docker:index/volume:Volume::storage-data",
    oldState: { type: "", inputs: { name: "serf-cap-data" }, retainOnDelete },
  });
  expect(textReview({ steps: [step(false)] }, all)).toContain("CAUTION: The volume serf-cap-data");
  expect(textReview({ steps: [step(true)] }, all)).not.toContain("CAUTION");
});

test("a caller's caution is in the review, and beside the verdict in a comment on several stacks", () => {
  const options = { ...all, cautions: ["Repeat this review."] };
  expect(textReview(previewOf("none"), options)).toContain("\nCAUTION: Repeat this review.\n");
  const reviews = ["dev", "prod"].map((stack) =>
    parseReview(markdownReview(previewOf("none"), { ...options, stack }), stack),
  );
  expect(
    commentOf({ reviews, writtenFor: undefined, commit: undefined, runUrl: undefined }),
  ).toMatch(/^- `prod`: .* \*\*Caution: Repeat this review\.\*\*$/m);
});

describe("whatever the size", () => {
  const steps = Array.from({ length: 2000 }, (_, index): PreviewStep => {
    const name = `serf-cap-joiner-${index + 1}`;
    const labels = [{ label: "serf.role", value: "joiner" }];
    const state = { type: "", inputs: { name, labels, image: `serf-cap:${index}` } };
    return {
      op: "replace",
      urn: `urn:pulumi:cap::serf::serf:cluster:Joiners$docker:index/container:Container::joiner-${index + 1}`,
      oldState: state,
      newState: state,
      detailedDiff: { image: {} },
    };
  });

  test("a review has fewer characters than a comment may have", () => {
    const review = markdownReview(withGraph({ steps }, 5), { stack: "cap" });
    expect(review.length).toBeLessThanOrEqual(maxCharacters);
    expect(review.split("\n")[2]).toBe(
      "**2000 members are replaced; at most 5 of 2000 are down at a time.**",
    );
    expect(review).toContain("… and 1900 more");
    expect(review).toMatch(/… and \d+ more\n```\n\n<\/details>\n$/);
  });
});

describe("a preview that failed", () => {
  test("is a review that says why", () => {
    const preview = previewOf("fault");
    expect(reasonOf(preview, "")).toContain(
      'joiners must be a whole number from 0 to 1000, but is "many"',
    );
    const review = failedReview(reasonOf(preview, ""), "cap");
    expect(review).toContain("**The preview failed");
    expect(review).toContain('joiners must be a whole number from 0 to 1000, but is "many"');
  });

  test("without a JSON diagnostic shows Pulumi's output, which cannot close the code block", () => {
    const review = failedReview(reasonOf({}, "error: no stack\n```\n# loud"), "cap");
    expect(review).toContain("````text\nno stack\n");
    expect(review.match(/^````(text)?$/gm)).toEqual(["````text", "````"]);
  });
});

test("a review repeats the preview's warnings, each once and on one line, and counts those beyond ten", () => {
  const review = (...messages: string[]) => {
    const warnings = messages.map((text) => ({
      severity: "warning",
      message: `warning: ${text}\n`,
    }));
    const preview = { diagnostics: [{ severity: "info", message: "a note" }, ...warnings] };
    return [textReview(preview, all), markdownReview(preview, all)].map((text) =>
      text.split("\n").filter((line) => /Warning|note/.test(line)),
    );
  };
  const once = ["Warning: db starts empty, so copy its data"];
  expect(
    review("db starts empty,\nso copy its data", "db starts empty,\nso copy its data"),
  ).toEqual([once, once]);
  const [many] = review(...Array.from({ length: 13 }, (_, index) => `number ${index}`));
  expect(many!.slice(9)).toEqual(["Warning: number 9", expect.stringContaining("3 more")]);
});
