import { expect, test, vi } from "vitest";
import { stackContainers } from "../../../../../../cli/support/stack/clusters.ts";
import { StackSettings } from "../../../../../../cli/support/stack/settings.ts";
import { noState } from "../../../../../../cli/support/stack/state.ts";
import { onClientEngine } from "../../../../support/engines.ts";

vi.mock("../../../../../../lib/docker/inventory.ts", async (original) => ({
  ...(await original<object>()),
  listContainers: () => {
    const container = (name: string, role: string, group?: string, member?: string) => ({
      name: `serf-dev-${name}`,
      labels: {
        "serf.role": role,
        ...(group !== undefined && { "serf.group": group }),
        ...(member !== undefined && { "serf.member": `serf-dev-${member}` }),
      },
    });
    return Promise.resolve([
      container("web-10", "joiner", "web"),
      container("web-2", "joiner", "web"),
      container("web-2-app", "app", "web", "web-2"),
      container("web-release", "release", "web"),
      container("nightly-1-app", "job", "nightly", "nightly-1"),
      container("seed", "seed", "seed"),
      container("writer", "writer"),
    ]);
  },
}));

const place = {
  ...noState,
  ...onClientEngine(),
  stack: "dev",
  env: {},
  settings: new StackSettings({}),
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
