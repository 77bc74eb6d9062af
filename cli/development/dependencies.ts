/** Which files each file depends on, so that the checks can skip what a change does not reach. */
import { execFileSync } from "node:child_process";
import { readFileSync, existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { UserError } from "../../lib/system/errors.ts";

/** The content of each source file and document, by path. */
type Sources = ReadonlyMap<string, string>;

export function readSources(): Sources {
  // Includes untracked files, but not ignored ones.
  const kinds = ["--cached", "--others", "--exclude-standard", "--deduplicate"];
  const files = git("ls-files", "-z", ...kinds, "--", "*.ts", "*.mjs", "*.md");
  const present = files.filter((file) => existsSync(file));
  return new Map(present.map((file) => [file, readFileSync(file, "utf8")]));
}

/**
 * A quoted path: an import, a type import in a comment, a document that a test reads, or a script that a test runs. A
 * false match is harmless: the checks only do extra work.
 */
const quotedPath = /["'`]([\w./-]+\.(?:ts|mjs|md))["'`]/g;

/** Maps each file to itself and its transitive dependencies. */
export function importGraphOf(sources: Sources): Map<string, ReadonlySet<string>> {
  const direct = new Map(
    [...sources].map(([file, text]) => [file, directDependencies(file, text, sources)]),
  );
  return new Map(
    [...sources.keys()].map((file) => {
      const transitive = new Set([file]);
      // The loop also visits entries added during iteration.
      for (const dependency of transitive)
        for (const next of direct.get(dependency)!) transitive.add(next);
      return [file, transitive];
    }),
  );
}

function directDependencies(file: string, text: string, sources: Sources): string[] {
  if (file.endsWith(".md")) return [];
  const paths = [...text.matchAll(quotedPath)].flatMap(([, path]) => [
    join(dirname(file), path!),
    // Scripts and documents are named relative to the project root. `index.ts` is often mentioned, but never run.
    ...(path === "index.ts" ? [] : [join(path!)]),
  ]);
  // A test may build the path of the script under test at run time.
  const [, tested] = /^test\/unit\/(.*)\.test\.ts$/.exec(file) ?? [];
  if (tested !== undefined) paths.push(`${tested}.ts`, `${tested}.mjs`);
  return paths.filter((path) => sources.has(path));
}

/**
 * The part of a file that other files' types can depend on: its declarations, or its whole content if some of their
 * types are inferred. A change inside a function body then does not affect importing files.
 */
export async function declarationsIn(file: string, text: string): Promise<string> {
  if (!file.endsWith(".ts")) return text;
  // Imported lazily: TypeScript takes a third of a second to load, and usually nothing has changed.
  const { default: typescript } = await import("typescript");
  const { outputText, diagnostics } = typescript.transpileDeclaration(text, {
    fileName: file,
    reportDiagnostics: true,
  });
  return diagnostics?.length ? text : outputText;
}

/**
 * The unit tests that a change affects. Undefined means all tests: the dependents of a removed file, or of a file that
 * is neither code nor a document, are unknown.
 */
export function testsOf(changed: readonly string[], sources: Sources): string[] | undefined {
  if (!changed.every((file) => sources.has(file))) return undefined;
  const affected = [...importGraphOf(sources)]
    .filter(([file]) => /^test\/unit\/.*\.test\.ts$/.test(file))
    .filter(([, dependencies]) => changed.some((file) => dependencies.has(file)))
    .map(([file]) => file);
  // These two read files of the whole project.
  const always = ["test/unit/documents.test.ts", "test/unit/versions.test.ts"];
  return [...new Set([...always, ...affected])];
}

function git(...args: readonly string[]): string[] {
  const text = execFileSync("git", args, { encoding: "utf8", maxBuffer: 64 * 2 ** 20 });
  return text.split(/[\0\n]/).filter((line) => line !== "");
}

/** The files that differ from the commit at which this branch left `main`, committed or not. */
export function changedFiles(): string[] {
  const branches = ["refs/heads/main", "refs/remotes/origin/main"];
  const [main] = git("for-each-ref", "--format=%(refname)", ...branches);
  if (main === undefined) {
    throw new UserError(
      "--changed compares with the branch main, which this clone does not have. Get it with `git fetch origin main:main`",
    );
  }
  const [base] = git("merge-base", "HEAD", main);
  return [
    // A renamed file is a removed one and a new one.
    ...git("diff", "-z", "--name-only", "--no-renames", base!),
    ...git("ls-files", "-z", "--others", "--exclude-standard"),
  ];
}
