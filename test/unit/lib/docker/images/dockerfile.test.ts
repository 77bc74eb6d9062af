import { expect, test } from "vitest";
import {
  buildKitFeature,
  frontendOf,
  taggedBases,
  withoutFrontend,
} from "../../../../../lib/docker/images/dockerfile.ts";
import { randomNumbers } from "../../../../support/random.ts";

const legacy = [
  "FROM --platform=linux/amd64 node:24",
  "COPY --from=build --chown=1:1 /a /b",
  "RUN apt-get install --no-install-recommends curl",
  "RUN echo $((1 << 4)) $((1<<x))",
  'RUN echo "cat <<EOF" && cat <<< text',
  "# RUN --mount=type=cache,target=/a true",
  'CMD ["run", "--mount"]',
  "ENV TEXT <<EOF",
];

const needing: [instruction: string, name: string, isRecent: boolean][] = [
  ["RUN --mount=type=cache,target=/a--b true", "RUN --mount", false],
  ["copy --from=build --chmod=755 /a /b", "COPY --chmod", false],
  ["COPY --link a b", "COPY --link", true],
  ["RUN --mount=type=ssh --network=none true", "RUN --network", true],
  ["RUN <<EOF", "a heredoc", true],
  ["RUN cat <<-'END' > /a", "a heredoc", true],
  ['COPY <<"EOF" /a', "a heredoc", true],
];

test.each(legacy)("the legacy builder is enough for %s", (instruction) => {
  expect(buildKitFeature(instruction)).toBeUndefined();
});

test.each(needing)("%s needs BuildKit", (instruction, name, isRecent) => {
  expect(buildKitFeature(instruction)).toEqual({ name, isRecent });
});

test("neither other instructions nor continued lines, comments and CR LF hide a feature", () => {
  const random = randomNumbers(60);
  const pick = <T>(list: readonly T[]) => list[Math.floor(random() * list.length)]!;
  for (let round = 0; round < 500; round++) {
    const [instruction, name, isRecent] = pick(needing);
    const spread = instruction.replaceAll(" ", () =>
      pick([" ", "\t", " \\\n  ", " \\ \n# a comment\n\n"]),
    );
    const text = [pick(legacy), spread, pick(legacy), ""]
      .join("\n")
      .replaceAll("\n", pick(["\n", "\r\n"]));
    expect(buildKitFeature(text), text).toEqual({ name, isRecent });
  }
});

test.each([
  ["# syntax=docker/dockerfile:1\nFROM a\n", "docker/dockerfile:1", "\nFROM a\n"],
  ["\uFEFF#Syntax = a/b \r\nFROM a", "a/b", "\uFEFF\nFROM a"],
  [
    "# check=skip=all\n# syntax=a/b\n# escape=`\nFROM a",
    "a/b",
    "# check=skip=all\n# escape=`\n\nFROM a",
  ],
  ["# An app.\n# syntax=a/b\nFROM a", undefined, "# An app.\n# syntax=a/b\nFROM a"],
])("the parser of %j is %s", (text, frontend, without) => {
  expect(frontendOf(text)).toBe(frontend);
  expect(withoutFrontend(text)).toBe(without);
});

test("the base images of a generated Dockerfile are found, however they are written", () => {
  const random = randomNumbers(7);
  const pick = (...items: string[]) => items[Math.floor(random() * items.length)]!;
  for (let round = 0; round < 200; round++) {
    const images = ["a", "host:5000/b", "c"].filter(() => random() < 0.7);
    const stages = images.flatMap((image, index) => [
      `${pick("FROM", " from", "FROM --platform=$BUILDPLATFORM \\\n")} ${image}:${pick("1", "$ONE", "${GIVEN}", "${NONE:-1}")} AS s${index}`,
      pick(
        "ARG ONE=2",
        "# FROM comment",
        "from os import path",
        `FROM S${index}`,
        "FROM scratch",
        "FROM d:1@sha256:aa",
      ),
    ]);
    const text = ['ARG ONE="1" GIVEN=0', ...stages].join(pick("\n", "\r\n"));
    expect(taggedBases(text, { GIVEN: "1", NONE: "2" }), text).toEqual(
      images.map((image) => `${image}:1`),
    );
  }
});
