// The printed commands run in a real shell, with a docker client whose volumes are folders.
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { delimiter, resolve } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import { type DataMove, moveCommand } from "../../../../../lib/apps/compose/dataMoves.ts";
import { enterEmptyFolder, write } from "./converted.ts";

/** As in Docker, `--volume` creates a missing source, and `--mount` does not. Every container has the volume `old`. */
const client = String.raw`#!/bin/sh
case $1 in
  volume) exec test -d "volumes/$3" ;;
  inspect) exec echo old ;;
esac
while [ "$1" != -c ]; do
  case $1 in
    --volume) source=$(echo "$2" | cut -d : -f 1); target=$(echo "$2" | cut -d : -f 2)
      case $source in /*) ;; *) source=$PWD/volumes/$source ;; esac
      mkdir -p "$source" && ln -s "$source" ".$target" ;;
    --mount) source=$(echo "$2" | sed 's/.*source=//; s/,target=.*//')
      [ -d "$source" ] && ln -s "$source" from || exit 125 ;;
  esac
  shift
done
exec sh -c "$(echo "$2" | sed -E 's# /(from|to)# \1/#g')"
`;

beforeEach(() => {
  enterEmptyFolder();
  mkdirSync("bin");
  writeFileSync("bin/docker", client, { mode: 0o755 });
});

function copy(move: Omit<DataMove, "to">) {
  const env = { PATH: [resolve("bin"), process.env["PATH"]].join(delimiter) };
  return spawnSync("/bin/sh", ["-c", moveCommand({ ...move, to: "new" })], {
    env,
    encoding: "utf8",
  });
}

const succeeds = (move: Omit<DataMove, "to">) => copy(move).status === 0;

const copied = () =>
  Object.fromEntries(
    readdirSync("volumes/new").map((name) => [name, readFileSync(`volumes/new/${name}`, "utf8")]),
  );

const sources = {
  "a volume": () => ({ from: "old" }),
  "a folder": () => ({ from: resolve("volumes/old") }),
  "an anonymous volume": () => ({ from: "/data", container: "shop-db-1" }),
};

describe.each(Object.entries(sources))("the command for %s", (_, source) => {
  beforeEach(() => {
    write("volumes/old/rows", "old");
    writeFileSync("volumes/old/.key", "hidden", { mode: 0o400 });
  });

  test("copies all files as they are", () => {
    expect(succeeds({ ...source(), needsPlaceholder: true })).toBe(true);
    expect(copied()).toEqual({ rows: "old", ".key": "hidden" });
    expect(statSync("volumes/new/.key").mode & 0o777).toBe(0o400);
  });

  test.each(["rows", ".other"])("fails and changes nothing if the volume has %s", (name) => {
    write(`volumes/new/${name}`, "newer");
    expect(copy({ ...source(), needsPlaceholder: name !== "rows" })).toMatchObject({
      status: 1,
      stderr:
        "Not copied: new has old or partial data. Run the import for advice before you start.\n",
    });
    expect(copied()).toEqual({ [name]: "newer" });
  });
});

test.each(["a volume", "a folder"] as const)("the command fails if %s is missing", (kind) => {
  expect(succeeds(sources[kind]())).toBe(false);
  expect(existsSync("volumes/old")).toBe(false);
});

test("the copy of an empty folder gets a file, so that Docker leaves its owner alone", () => {
  mkdirSync("empty");
  expect(succeeds({ from: resolve("empty"), needsPlaceholder: true })).toBe(true);
  expect(copied()).toEqual({ ".keep": "" });
});
