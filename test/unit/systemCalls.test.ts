import { globSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";

/** A statement that calls the kernel, or changes a file, and ignores the result. `go vet` accepts those. */
const droppedError =
  /(^\s*(defer |go |(_, )?_ = )?|\{ (_ = )?)((syscall|unix)\.(?!Sync|Close)\w+|os\.(Ch[a-z]+|Mkdir\w*|Remove\w*|Rename|Symlink|Truncate|WriteFile)|disk\.(Remove|ReplaceFile|WriteJSON))\(.*\)( \}\))?$/;

test("where a Go program drops the error of a system call, a comment above says why", () => {
  const files = globSync("docker/**/*.go").filter((file) => !file.endsWith("_test.go"));
  expect(files).not.toEqual([]);
  const unexplained = files.flatMap((file) => {
    const lines = readFileSync(file, "utf8").split("\n");
    const hasComment = (index: number) =>
      lines.slice(Math.max(0, index - 3), index).some((line) => /^\s+\/\//.test(line));
    return lines.flatMap((line, index) =>
      droppedError.test(line) && !hasComment(index) ? `${file}:${index + 1}: ${line.trim()}` : [],
    );
  });
  expect(unexplained).toEqual([]);
});
