import { afterEach, expect, test, vi } from "vitest";
import { deploy } from "../../../support/program.ts";
import { pulumiCommand } from "../../../../../components/runtime/pulumiInternals.ts";
import { parsePulumiArguments } from "../../../../../lib/pulumi/pulumiCommand.ts";
import { type Declared, types } from "../../../support/mocks.ts";

vi.mock(import("../../../../../components/runtime/pulumiInternals.ts"), { spy: true });

afterEach(() => vi.mocked(pulumiCommand).mockRestore());

const joiner = (index: number) =>
  `urn:pulumi:test::serf::serf:cluster:Joiners$${types.container}::joiner-${index}`;

/** Deploys two joiners, of which the state has the first. */
function run(line: string, declared: Declared[] = []) {
  vi.mocked(pulumiCommand).mockReturnValue(parsePulumiArguments(line.split(" ")));
  const state = [{ urn: joiner(1), type: types.container, outputs: {} }];
  return deploy({ config: { joiners: "2", hostAgent: "false" }, state }, declared);
}

test.each([
  `up --exclude ${joiner(1)}`,
  "up --exclude **:Container::joiner-1",
  "up --exclude **:Volume::joiner-*",
  "up --exclude **:Container::joiner-2 --exclude-dependents",
  "destroy --run-program --exclude **:Container::joiner-2",
])("`%s` is accepted", async (line) => {
  await expect(run(line)).resolves.toBeDefined();
});

test.each([
  [`up --exclude ${joiner(2)}`, "joiner-2"],
  ["preview -x **:Container::joiner-*", "joiner-2"],
  ["up --exclude=**::joiner-2 --exclude-dependents=false", "joiner-2"],
  ["up --exclude **:Joiners::joiners", "joiners"],
])("`%s` is refused before Pulumi gets a Docker object", async (line, name) => {
  const declared: Declared[] = [];
  await expect(run(line, declared)).rejects.toThrow(
    `--exclude matches ${name}, which does not exist yet, but other resources depend on it. Add \`--exclude-dependents\``,
  );
  expect(declared.filter(({ type }) => !type.startsWith("pulumi:"))).toEqual([]);
});
