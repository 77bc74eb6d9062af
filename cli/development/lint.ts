/**
 * Lints the files that have changed since they were last found clean, or that depend on one whose declarations have:
 * ESLint's own cache does not know that the rules which use types also depend on what a file imports.
 */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { foreground } from "../../lib/host/foreground.mjs";
import { parseJson } from "../../lib/host/json.ts";
import { main } from "../setup/main.ts";
import { declarationsIn, dependenciesOf, readSources } from "./dependencies.ts";

const cache = "node_modules/.cache/check/lint.json";

interface Cache {
  /** The fingerprints of the clean files. */
  readonly clean: readonly string[];
  /** The hash of a file's declarations, by the hash of its text. */
  readonly declarations: Readonly<Record<string, string>>;
}

function hash(...parts: readonly string[]): string {
  return createHash("sha256").update(JSON.stringify(parts)).digest("base64");
}

async function fingerprints(known: Cache["declarations"]) {
  const sources = readSources();
  const texts = new Map([...sources].map(([file, text]) => [file, hash(file, text)]));
  const declarations: Record<string, string> = {};
  for (const [file, text] of sources) {
    const id = texts.get(file)!;
    declarations[id] = known[id] ?? hash(file, await declarationsIn(file, text));
  }
  // Every result depends on the rules, and on the versions of the linter, the compiler and the packages' types.
  const common = ["eslint.config.mjs", "tsconfig.json", "package.json", "package-lock.json"];
  const ofCommon = hash(...common.map((file) => readFileSync(file, "utf8")));
  const prints = [...dependenciesOf(sources)]
    .filter(([file]) => !file.endsWith(".md"))
    .map(([file, all]) => {
      const others = [...all].filter((one) => one !== file);
      const seen = others.map((one) => declarations[texts.get(one)!]!);
      return [file, hash(ofCommon, texts.get(file)!, ...seen.sort())] as const;
    });
  return { prints, declarations };
}

function readCache(): Cache {
  // It may not be whole: another run may have been stopped while it wrote.
  const found = parseJson(existsSync(cache) ? readFileSync(cache, "utf8") : "");
  return { clean: [], declarations: {}, ...(found as Partial<Cache> | undefined) };
}

await main(async () => {
  const before = readCache();
  const { prints, declarations } = await fingerprints(before.declarations);
  const clean = new Set(before.clean);
  const files = prints.filter(([, print]) => !clean.has(print)).map(([file]) => file);
  if (files.length === 0) return 0;
  const options = ["--max-warnings=0", "--no-warn-ignored"];
  const eslint = ["node_modules/eslint/bin/eslint.js", ...options, ...files];
  const code = await foreground(process.execPath, eslint);
  if (code === 0) {
    mkdirSync(dirname(cache), { recursive: true });
    const found: Cache = { clean: prints.map(([, print]) => print), declarations };
    writeFileSync(cache, JSON.stringify(found));
  }
  return code;
});
