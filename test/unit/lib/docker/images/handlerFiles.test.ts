import {
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, relative } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import {
  hashFiles,
  listHandlerFolder,
  readHandlerFolder,
  writeHandlerFolder,
} from "../../../../../lib/docker/images/handlerFiles.ts";
import { randomNumbers } from "../../../../support/random.ts";
import cases from "../../../../support/scriptCases.json" with { type: "json" };
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

const before = process.cwd();

function newProject(): void {
  process.chdir(temporaryFolder());
  mkdirSync("handlers");
}

beforeEach(newProject);
afterEach(() => process.chdir(before));

function write(path: string, content: string | Buffer = "", mode = 0o600): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content, { mode });
}

const delivered = () =>
  Object.fromEntries(
    readHandlerFolder("handlers").map(({ path, link, content }) => [
      path,
      link ? `-> ${link}` : content.toString(),
    ]),
  );

const utf16 = (text: string) => Buffer.from(`\ufeff${text}`, "utf16le");

test.for([
  ["a", "#!/bin/sh\r\necho ü\r\n", 0o600, "#!/bin/sh\necho ü\n", 0o755],
  ...cases.map(({ script, repaired }) => ["a", script, 0o700, repaired, 0o755] as const),
  ["a", utf16("#!/bin/sh\r\necho ü\r\n"), 0o600, "#!/bin/sh\necho ü\n", 0o755],
  ["a", utf16("echo\r\n").swap16(), 0o700, "echo\n", 0o755],
  ["my lib.sh", "\ufeffA=1\r\n", 0o600, "A=1\n", 0o644],
  ["a", Buffer.from([0xff, 0xfe, 13, 10, 1]), 0o700, undefined, 0o755],
  ["a.csv", "\ufeffdata\r\n", 0o600, undefined, 0o644],
  ["a.csv", utf16("data\r\n"), 0o600, undefined, 0o644],
] as const)(
  "only a script from Windows is repaired: %j",
  ([path, text, localMode, repaired, mode]) => {
    write(`handlers/${path}`, text, localMode);
    expect(readHandlerFolder("handlers")).toEqual([
      { path, content: Buffer.from(repaired ?? text), mode },
    ]);
  },
);

test("what editors and tools leave behind does not reach the members, and all else does", () => {
  const kept = [
    "deploy",
    ".env",
    "a~b",
    "movie.swf",
    "lib/my notes",
    "node_modules/a/index.js",
    "_a",
    "a#",
  ];
  const litter =
    "deploy~ .deploy.swp lib/.a.swo #deploy# .DS_Store ._deploy Thumbs.db .~lock.a.csv# __pycache__/a.pyc .git/config";
  for (const path of [...kept, ...litter.split(" ")]) write(`handlers/${path}`);
  symlinkSync("me@laptop.1234:1700000000", "handlers/.#deploy");
  expect(Object.keys(delivered()).sort()).toEqual(kept.sort());
});

test("a link stays if members get its target, and is otherwise replaced by what it leads to", () => {
  for (const path of [
    "handlers/deploy",
    "handlers/hidden",
    "scripts/a",
    "shared/lib/b",
    "shared/private",
  ])
    write(path, path);
  write("handlers/.dockerignore", "hidden\r\nshared/private\r\n.dockerignore\r\n");
  symlinkSync("deploy", "handlers/alias");
  symlinkSync(join(process.cwd(), "handlers/deploy"), "handlers/absolute");
  symlinkSync("hidden", "handlers/shown");
  symlinkSync("../scripts/a", "handlers/out");
  symlinkSync(join(process.cwd(), "scripts/a"), "handlers/in project");
  symlinkSync("../shared", "handlers/shared");
  symlinkSync("..", "shared/lib/up");
  expect(delivered()).toEqual({
    deploy: "handlers/deploy",
    alias: "-> deploy",
    absolute: "-> deploy",
    shown: "handlers/hidden",
    out: "scripts/a",
    "in project": "scripts/a",
    "shared/lib/b": "shared/lib/b",
    "shared/lib/up": "-> ..",
  });
});

test.for([
  ["../missing", "where there is no file or folder"],
  ["link", "where there is no file or folder"],
  ["/dev/null", "where there is no file or folder"],
  ["..", "a folder that contains it"],
  ["/bin/sh", "a path of this machine"],
])("a link to %s is refused by name, unless it is excluded", ([target, reason]) => {
  symlinkSync(target!, "handlers/link");
  expect(delivered).toThrow(
    `handlerFolder has handlers/link, which is a link to ${target!}, ${reason!};`,
  );
  write("handlers/.dockerignore", "link");
  expect(delivered()).toEqual({ ".dockerignore": "link" });
});

test.skipIf(process.getuid?.() === 0)("a file that cannot be read is refused by name", () => {
  write("handlers/a");
  chmodSync("handlers/a", 0);
  expect(delivered).toThrow("handlerFolder has handlers/a, which cannot be read;");
});

test("the hash depends on the content and on what is executable, and not on the place or the umask", () => {
  const hashOf = (text: string, mode: number) => {
    newProject();
    write("handlers/a", text, mode);
    return hashFiles(readHandlerFolder("handlers"));
  };
  expect(hashOf("a", 0o700)).toBe(hashOf("a", 0o755));
  expect(new Set([hashOf("a", 0o700), hashOf("b", 0o700), hashOf("a", 0o600)]).size).toBe(3);
});

test("whatever links the folder has, it is refused, or each path reads in the copy as it does here", () => {
  const folders = ["handlers", "handlers/a", "b", "b/c", "d"];
  let accepted = 0;
  for (let seed = 0; seed < 150; seed++) {
    newProject();
    const random = randomNumbers(seed);
    const pick = (items: readonly string[]) => items[Math.floor(random() * items.length)]!;
    for (const folder of folders) write(`${folder}/file`, folder);
    const targets = [...folders, ...folders.map((folder) => `${folder}/file`), "b/x", "handlers/y"];
    for (const name of ["x", "y", "z"]) {
      const folder = pick(folders);
      symlinkSync(relative(folder, pick(targets)) || ".", join(folder, name));
    }
    if (listHandlerFolder("handlers").errors.length > 0) continue;
    accepted++;
    const copy = temporaryFolder();
    writeHandlerFolder("handlers", copy);
    const below = (paths: string[]) =>
      paths.flatMap((path) => ["a", "c", "x", "y", "z", "file"].map((name) => join(path, name)));
    const existing = (paths: string[]) =>
      paths.filter((path) => existsSync(join("handlers", path)));
    const read = (path: string) => {
      try {
        return readFileSync(path, "utf8");
      } catch (error) {
        return (error as NodeJS.ErrnoException).code;
      }
    };
    for (let [depth, paths] = [0, ["."]]; depth < 4; depth++) {
      paths = existing(below(paths));
      for (const path of paths)
        expect(read(join(copy, path)), `seed ${seed}: ${path}`).toBe(read(join("handlers", path)));
    }
  }
  expect(accepted).toBeGreaterThan(75);
});
