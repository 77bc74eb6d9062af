import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";

test.each(["preload", "compileCache"])(
  "%s.mjs explains a Node.js that lacks TypeScript and the newer functions",
  (name) => {
    // As in Node.js 20, where an import of these by name is a syntax error.
    const oldNode =
      "data:text/javascript,import m from 'node:module'; delete m.registerHooks; delete m.enableCompileCache;";
    const options = ["--no-experimental-strip-types", "--import", oldNode];
    const args = [...options, `--import=./lib/host/${name}.mjs`, "programs/secrets.ts"];
    const { status, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
    expect(stderr).toMatch(/^error: This project needs Node\.js 22\.18 or newer, .*\n$/);
    expect(status).toBe(32);
  },
);
