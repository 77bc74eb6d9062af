import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";

let dir: string;

/** A project that has only this project's rules. */
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), "serf-imports-"));
  for (const name of [".dependency-cruiser.mjs", "tsconfig.json"]) cpSync(name, join(dir, name));
  symlinkSync(resolve("node_modules"), join(dir, "node_modules"));
});

afterEach(() => rmSync(dir, { recursive: true }));

interface Violation {
  readonly from: string;
  readonly rule: { readonly name: string };
}

/** Writes files with imports, and returns the rules that they break, by file or folder. */
function broken(imports: readonly (readonly [string, string])[]): Set<string> {
  const files = Map.groupBy(imports, ([from]) => from);
  for (const file of new Set(imports.flat())) {
    mkdirSync(dirname(join(dir, file)), { recursive: true });
    const lines = (files.get(file) ?? []).map(
      // Type imports also count, since they make one folder depend on another.
      ([, to]) => `import type {} from "${"../".repeat(file.split("/").length - 1) || "./"}${to}";`,
    );
    writeFileSync(join(dir, file), `${lines.join("\n")}\nexport {};\n`);
  }
  const rooms = [...new Set([...files.keys()].map((file) => file.split("/")[0]!))];
  const cruiser = join("node_modules", "dependency-cruiser", "bin", "dependency-cruiser.mjs");
  const { stdout } = spawnSync(process.execPath, [cruiser, ...rooms, "--output-type=json"], {
    cwd: dir,
    encoding: "utf8",
  });
  const { summary } = JSON.parse(stdout) as { summary: { violations: readonly Violation[] } };
  return new Set(summary.violations.map(({ from, rule }) => `${from}: ${rule.name}`));
}

test("an import against the direction of the folders is refused", () => {
  const forbidden = [
    ["index.ts", "programs/a.ts"],
    ["index.ts", "cli/a.ts"],
    ["components/a.ts", "programs/a.ts"],
    ["components/b.ts", "cli/setup/a.ts"],
    ["programs/b.ts", "components/c.ts"],
    ["programs/c.ts", "programs/a.ts"],
    ["lib/a/a.ts", "components/c.ts"],
    ["lib/a/b.ts", "cli/setup/a.ts"],
    ["cli/b.ts", "components/c.ts"],
    ["cli/c.ts", "test/a.ts"],
    ["cli/d.ts", "test/bench/a.ts"],
    ["cli/setup/b.ts", "lib/cluster/a.ts"],
    ["test/bench/b.ts", "cli/a.ts"],
    ["github/b.ts", "cli/setup/a.ts"],
    ["cli/e.ts", "github/a.ts"],
    ["index.ts", "github/a.ts"],
    ["policy/b.ts", "components/c.ts"],
    ["policy/c.ts", "lib/cluster/containers/a.ts"],
    ["cli/f.ts", "policy/a.ts"],
    ["lib/a/c.ts", "policy/a.ts"],
  ] as const;
  const names = [...broken(forbidden)].map((item) => item.replace(/: .*/, ""));
  // Folders are also listed, since they form cycles.
  const files = new Set(names.filter((name) => name.endsWith(".ts")));
  expect([...files].sort()).toEqual([...new Set(forbidden.map(([from]) => from))].sort());
});

test("an import in the direction of the folders is allowed", () => {
  const allowed = [
    ["index.ts", "components/a.ts"],
    ["index.ts", "lib/a/a.ts"],
    ["components/a.ts", "lib/a/a.ts"],
    ["programs/a.ts", "lib/a/a.ts"],
    ["cli/a.ts", "cli/setup/a.ts"],
    ["cli/a.ts", "lib/b/a.ts"],
    ["cli/setup/a.ts", "lib/host/a.ts"],
    ["cli/setup/a.ts", "lib/docker/a.ts"],
    ["test/bench/a.ts", "cli/setup/a.ts"],
    ["github/a.ts", "github/support/a.ts"],
    ["github/a.ts", "lib/b/a.ts"],
    ["policy/a.ts", "lib/naming/a.ts"],
  ] as const;
  expect([...broken(allowed)]).toEqual([]);
});

test("only the places that wire both together import the apps", () => {
  const forbidden = [
    ["components/cluster/a.ts", "components/apps/a.ts"],
    ["components/planning/a.ts", "lib/apps/a.ts"],
    ["lib/cluster/plan/a.ts", "lib/settings/apps/a.ts"],
    ["lib/settings/groups.ts", "lib/settings/apps/a.ts"],
  ] as const;
  const allowed = [
    ["index.ts", "components/apps/a.ts"],
    ["lib/settings/table.ts", "lib/settings/apps/a.ts"],
    ["lib/review/a.ts", "lib/apps/a.ts"],
    ["cli/a.ts", "lib/apps/a.ts"],
    ["lib/apps/b.ts", "lib/cluster/b.ts"],
  ] as const;
  const rule = "the cluster does not import the apps";
  expect(broken([...forbidden, ...allowed])).toEqual(
    new Set(forbidden.map(([from]) => `${from}: ${rule}`)),
  );
});

test("import cycles between files and between folders are refused", () => {
  const rules = broken([
    ["lib/a/a.ts", "lib/a/b.ts"],
    ["lib/a/b.ts", "lib/a/a.ts"],
    ["lib/c/a.ts", "lib/d/a.ts"],
    ["lib/d/b.ts", "lib/c/b.ts"],
  ]);
  expect(rules).toContain("lib/a/a.ts: no import cycles between files");
  expect(rules).toContain("lib/c: no import cycles between folders");
});
