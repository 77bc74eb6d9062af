import { expect, test } from "vitest";
import { stackContainers } from "../../../../../cli/stack/clusters.ts";
import { stackSettings } from "../../../../../cli/stack/settings.ts";
import { noState } from "../../../../../cli/stack/state.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";

const engine = new FakeEngine();

function add(name: string, role: string, group?: string, member?: string): void {
  const labels = {
    ...labelsOf("serf", "dev"),
    "serf.role": role,
    ...(group !== undefined && { "serf.group": group }),
    ...(member !== undefined && { "serf.member": `serf-dev-${member}` }),
  };
  engine.addContainer(`serf-dev-${name}`, { labels });
}

add("web-10", "joiner", "web");
add("web-2", "joiner", "web");
add("web-2-app", "app", "web", "web-2");
add("web-release", "release", "web");
add("nightly-1-app", "job", "nightly", "nightly-1");
add("seed", "seed", "seed");
add("writer", "writer");

const place = {
  ...noState,
  engine,
  engines: [engine] as const,
  stack: "dev",
  env: {},
  settings: stackSettings({}),
};

test.each([
  [[], ["nightly-1 app", "seed", "web release", "web-2", "web-2 app", "web-10"]],
  [["web"], ["web release", "web-2", "web-2 app", "web-10"]],
  [["web-2"], ["web-2", "web-2 app"]],
  [
    ["serf-dev-web-2", "seed"],
    ["seed", "web-2", "web-2 app"],
  ],
  [["other"], []],
])("the containers of %j are %j", async (wanted, titles) => {
  const found = await stackContainers(place, wanted);
  expect(found.map(({ title }) => title)).toEqual(titles);
  expect(found.map(({ isApp }) => isApp)).toEqual(titles.map((title) => title.includes(" ")));
});
