import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { projectFiles } from "../../../../../cli/init/newProject.ts";
import { otherProjectError } from "../../../../../lib/cluster/state/otherProject.ts";
import { readRecordedState } from "../../../../../lib/cluster/state/recorded.ts";
import { labelList } from "../../../../../lib/naming/labels.ts";
import {
  networkType,
  ownershipType,
  swarmOwnershipType,
} from "../../../../../lib/naming/resourceTypes.ts";
import { projectId } from "../../../../../lib/pulumi/projectFiles.ts";
import { randomNumbers } from "../../../../support/random.ts";
import { labels } from "../../../support/cluster.ts";
import { stateOf } from "../../../support/mocks.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

const before = process.cwd();

afterEach(() => process.chdir(before));

const withoutId = "name: serf\n";

/** Makes a new project the current folder, below that of its package. */
function enter(projectFile: string, name?: string): string {
  const folder = join(temporaryFolder(), "infra");
  mkdirSync(folder);
  writeFileSync(join(folder, "../package.json"), JSON.stringify({ name }));
  writeFileSync(join(folder, "Pulumi.yaml"), projectFile);
  process.chdir(folder);
  return folder;
}

const enterNew = (name?: string) => enter(projectFiles()["Pulumi.yaml"]!, name);

const network = [networkType, "network", { labels: labelList(labels) }] as const;

function errorOn(recorded: string | undefined, type = ownershipType) {
  return otherProjectError(
    readRecordedState(stateOf([[type, "lease", { projectId: recorded }], network])),
  );
}

test.each([ownershipType, swarmOwnershipType])(
  "of two new projects, only the one in %s may use a state",
  (type) => {
    enterNew("site");
    const first = projectId();
    expect(errorOn(first, type)).toBeUndefined();
    enterNew("site");
    expect(errorOn(first, type)).toMatch(
      /^Another project has deployed stack test .*`npm start -- --stack NAME`/,
    );
  },
);

test("a state without an ID is that of an existing project, and never of a new one", () => {
  enter(withoutId, "shop");
  expect(errorOn(undefined)).toBeUndefined();
  enterNew("shop");
  expect(errorOn(undefined)).toContain("remove serfProjectId from Pulumi.yaml");
});

test.each(["shop", "@acme/shop", "007", undefined])(
  "an existing project whose package was renamed from %s gets its states back by the advice",
  (name) => {
    enter(withoutId, name);
    const recorded = projectId();
    enter(withoutId, "blog");
    const [, line] = /write `(.*)` into Pulumi.yaml/.exec(errorOn(recorded)!)!;
    enter(`${withoutId}${line!}\n`, "blog");
    expect([errorOn(recorded), errorOn(undefined)]).toEqual([undefined, undefined]);
  },
);

test("an existing project that gets an ID keeps its states, and then keeps out a package of the same name", () => {
  enter(withoutId, "infra");
  const recorded = projectId();
  enter(`${withoutId}serfProjectId: shop\n`, "infra");
  expect([errorOn(recorded), errorOn(undefined)]).toEqual([undefined, undefined]);
  enter(withoutId, "infra");
  expect(errorOn("shop")).toContain("Another project");
});

test("a first `up` or a destroy that was cut short does not lock its project out", () => {
  enterNew();
  for (const left of [[ownershipType, "lease", {}] as const, network])
    expect(otherProjectError(readRecordedState(stateOf([left])))).toBeUndefined();
});

test.each([1, 2, 3])(
  "only the project that has deployed a state uses it, wherever it moves (seed %i)",
  (seed) => {
    const random = randomNumbers(seed);
    const folders = [
      enterNew(),
      enterNew(),
      enterNew("shop"),
      enter(withoutId, "shop"),
      enter(withoutId, "blog"),
      enter(withoutId),
    ];
    let state: { owner: number; id: string } | undefined;
    for (let step = 0; step < 100; step++) {
      const index = Math.floor(random() * folders.length);
      if (random() < 0.2) {
        const moved = join(temporaryFolder(), "moved");
        renameSync(dirname(folders[index]!), moved);
        folders[index] = join(moved, "infra");
      }
      process.chdir(folders[index]!);
      state ??= { owner: index, id: projectId() };
      expect(errorOn(state.id) === undefined).toBe(index === state.owner);
      if (index === state.owner && random() < 0.5) state = undefined;
    }
  },
);
