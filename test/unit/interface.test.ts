import { cpSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import { extractInterface } from "../interface/extract.ts";
import { readRecording } from "../interface/releases.ts";
import { temporaryFolder } from "./support/temporaryFolder.ts";

// test/interface/README.md says what to do when this fails.

/** Milliseconds. The compiler reads the whole project. */
const extractionTimeout = 300_000;

function lostIn(current: ReadonlySet<string>): string[] {
  return readRecording().filter((line) => !current.has(line));
}

describe("the public interface", () => {
  let current: ReadonlySet<string>;

  beforeAll(async () => {
    current = new Set(await extractInterface(resolve(".")));
  }, extractionTimeout);

  test("has everything of the last release", () => {
    expect(lostIn(current)).toEqual([]);
  });
});

/** A rename of each kind: the line that it must lose, the file, and the text before and after. */
const renames = [
  ["command rotate-key", "package.json", '"rotate-key":', '"rotate":'],
  ["command serf-cluster monitor", "cli/commandLines/cluster.ts", '"monitor"', '"watch"'],
  ["option preview --offline", "cli/commandLines/deploy.ts", "offline: {", "local: {"],
  ["option * --stack", "cli/stack/arguments.ts", "stack: { value", "name: { value"],
  ["option query takes 2 arguments", "cli/commandLines/cluster.ts", ', "[PAYLOAD]"', ""],
  [
    "option github/reviewedRun.ts --workflow",
    "github/reviewedRun.ts",
    "workflow: needed",
    "file: needed",
  ],
  ["exit-code drift 2 on failure", "cli/commandLines/cluster.ts", "failure: 2", "failure: 3"],
  ["exit-code github/reviewedRun.ts 2", "github/reviewedRun.ts", "exitCode = 2", "exitCode = 3"],
  ["json stacks [].hasEnded: boolean", "cli/stacks/stacks.ts", "hasEnded", "isOver"],
  ["json monitor .lamport: number", "cli/events/events.ts", "lamport", "clock"],
  [
    "setting groups.*.app.containerOptions.shmSize",
    "lib/settings/program/containerOptions.ts",
    "shmSize",
    "shm",
  ],
  ["output .seed.endpoint: string", "components/runtime/outputs.ts", "endpoint", "address"],
  ["label serf.owner", "lib/naming/labels.ts", '"serf.owner"', '"serf.user"'],
  ["policy not-privileged", "policy/rules/hardening.ts", "not-privileged", "unprivileged"],
  ["export ./run", "package.json", '"./run":', '"./program":'],
  ["export SerfMember", "components/package/serfCluster.ts", "SerfMember", "Member2"],
  [
    "export SerfClusterArgs.joiners: number",
    "components/package/serfClusterArgs.ts",
    "joiners?",
    "size?",
  ],
  [
    "schema types serf:index:Seed properties ip type string",
    "plugin/schema.json",
    '"ip":',
    '"addr":',
  ],
] as const;

test("a rename of each kind is noticed", { timeout: extractionTimeout }, async () => {
  const copy = temporaryFolder();
  const code = [
    "cli",
    "components",
    "docker",
    "github",
    "lib",
    "plugin",
    "policy",
    "index.ts",
    "package.json",
  ];
  for (const name of code) cpSync(name, join(copy, name), { recursive: true });
  symlinkSync(resolve("node_modules"), join(copy, "node_modules"));
  for (const [, file, before, after] of renames) {
    const path = join(copy, file);
    writeFileSync(path, readFileSync(path, "utf8").replaceAll(before, after));
  }
  const renamed = new Set(await extractInterface(copy));
  const lost = lostIn(renamed);
  expect(renames.map(([line]) => line).filter((line) => !lost.includes(line))).toEqual([]);
});
