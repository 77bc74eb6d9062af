/**
 * Lints the files that changed since they last passed, or whose dependencies' declarations changed. ESLint's own cache
 * ignores that type-aware rules also depend on what a file imports.
 */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { foreground } from "../../lib/system/foreground.mjs";
import { parseJson } from "../../lib/system/json.ts";
import { main } from "../setup/main.ts";
import { declarationsIn, importGraphOf, readSources } from "./dependencies.ts";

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

async function fingerprints(cachedDeclarations: Cache["declarations"]) {
  const sources = readSources();
  const contentHashes = new Map([...sources].map(([file, text]) => [file, hash(file, text)]));
  const declarations: Record<string, string> = {};
  for (const [file, text] of sources) {
    const id = contentHashes.get(file)!;
    declarations[id] = cachedDeclarations[id] ?? hash(file, await declarationsIn(file, text));
  }
  // Every result depends on the rules, and on the versions of the linter, the compiler and the packages' types.
  const common = ["eslint.config.mjs", "tsconfig.json", "package.json", "package-lock.json"];
  const commonHash = hash(...common.map((file) => readFileSync(file, "utf8")));
  const prints = [...importGraphOf(sources)]
    .filter(([file]) => !file.endsWith(".md"))
    .map(([file, dependencies]) => {
      const others = [...dependencies].filter((dependency) => dependency !== file);
      const declarationHashes = others.map(
        (dependency) => declarations[contentHashes.get(dependency)!]!,
      );
      return [
        file,
        hash(commonHash, contentHashes.get(file)!, ...declarationHashes.sort()),
      ] as const;
    });
  return { prints, declarations };
}

function readCache(): Cache {
  // The file may be truncated if another run was stopped while writing it.
  const cacheContent = parseJson(existsSync(cache) ? readFileSync(cache, "utf8") : "");
  return { clean: [], declarations: {}, ...(cacheContent as Partial<Cache> | undefined) };
}

await main(async () => {
  const previous = readCache();
  const { prints, declarations } = await fingerprints(previous.declarations);
  const clean = new Set(previous.clean);
  const files = prints.filter(([, fingerprint]) => !clean.has(fingerprint)).map(([file]) => file);
  if (files.length === 0) return 0;
  const options = ["--max-warnings=0", "--no-warn-ignored"];
  const eslint = ["node_modules/eslint/bin/eslint.js", ...options, ...files];
  const code = await foreground(process.execPath, eslint);
  if (code === 0) {
    mkdirSync(dirname(cache), { recursive: true });
    const cacheContent: Cache = {
      clean: prints.map(([, fingerprint]) => fingerprint),
      declarations,
    };
    writeFileSync(cache, JSON.stringify(cacheContent));
  }
  return code;
});
