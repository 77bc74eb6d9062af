/**
 * Makes a Node.js process on Linux, and those that it starts, resemble one on macOS:
 *
 *     SERF_TEST_MACOS=1 npm test -- test/unit
 *
 * `process.platform` is `darwin` for the project's code, Node.js finds no `/proc`, and `TMPDIR` is a long path behind a symbolic link. The
 * kernel, the case-sensitive file system, `sh` and the GNU tools are still those of Linux.
 */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { getCallSites } from "node:util";

function moveTemporaryFolder() {
  const root = join(tmpdir(), `serf-macos-${process.getuid?.() ?? 0}`);
  // As long as macOS's, plus the 4 bytes by which Linux allows a longer path for a socket.
  const folder = "folders-".padEnd(52 - join(root, "var/").length, "x");
  fs.mkdirSync(join(root, "private/var", folder), { recursive: true });
  try {
    fs.symlinkSync("private/var", join(root, "var"));
  } catch (error) {
    if (/** @type {NodeJS.ErrnoException} */ (error).code !== "EEXIST") throw error;
  }
  process.env["TMPDIR"] = `${join(root, "var", folder)}/`;
}

/** @param {object} module `fs` or `fs.promises`. */
function hideProc(module) {
  for (const name of Object.keys(module)) {
    if (!/^(exists|open|readdir|readFile|readlink|stat)(Sync)?$/.test(name)) continue;
    const original = /** @type {Record<string, () => unknown>} */ (module)[name];
    if (original === undefined) continue;
    const hiding = new Proxy(original, {
      apply: (target, self, /** @type {unknown[]} */ [path, ...rest]) => {
        const isHidden = typeof path === "string" && /^\/proc(\/|$)/.test(path);
        /** @type {unknown} */
        const result = Reflect.apply(target, self, [isHidden ? `/no${path}` : path, ...rest]);
        return result;
      },
    });
    Reflect.set(module, name, hiding);
  }
}

if (process.platform !== "darwin") {
  const { platform } = process;
  // Packages choose their native code by the platform, and only that for Linux is installed.
  Object.defineProperty(process, "platform", {
    get: () => (getCallSites(2)[1]?.scriptName.includes("/node_modules/") ? platform : "darwin"),
  });
  hideProc(fs);
  hideProc(fs.promises);
  syncBuiltinESMExports();
}

const preload = `--import=${import.meta.url}`;
const options = process.env["NODE_OPTIONS"] ?? "";
if (!options.includes(preload)) {
  moveTemporaryFolder();
  process.env["NODE_OPTIONS"] = `${options} ${preload}`.trim();
}
