import { expect, test } from "vitest";
import { otherStateErrors, takenNames } from "../../../../../lib/cluster/preflight/takenNames.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import { namesOf } from "../../../../../lib/naming/names.ts";
import { imageRef } from "../../../../../lib/serf/image.ts";
import { parseSettings } from "../../../../../lib/settings/settings.ts";
import { onlyEngine } from "../../../support/engines.ts";
import { emptyInventory } from "../../../support/inventory.ts";
import { planInput } from "../../../support/planInput.ts";
import { place } from "../../../support/settings.ts";

const names = namesOf("serf", "test");
const labels = labelsOf("serf", "test", "own");
const owner = { labels, recorded: new Set<string>() };
const { foreign: nothing } = emptyInventory;

function settingsErrorsOf(
  values: Record<string, string>,
  foreign: object,
  networks: { name: string; labels: Record<string, string> }[] = [],
): string[] {
  const settings = parseSettings(values, place);
  const choices = [settings, ...settings.groups.map(({ image }) => ({ ...settings, ...image }))];
  return takenNames(
    { ...planInput(settings, names), owner },
    {
      wantedImages: choices.map((choice) => imageRef(names.prefix, choice)),
      foreign: { ...nothing, ...foreign },
      networks: networks.map((network) => ({
        ...network,
        id: "1",
        subnets: [],
        engine: onlyEngine,
      })),
    },
  );
}

const network = "serf-test";

test("the stack's own objects, and objects with other names, do not conflict", () => {
  expect(settingsErrorsOf({}, {}, [{ name: network, labels }])).toEqual([]);
  const others = { containers: ["serf-test-joiner-4"], volumes: ["data"], images: ["serf-test:1"] };
  expect(settingsErrorsOf({}, others, [{ name: "serf", labels: {} }])).toEqual([]);
});

test.each(["serf-test-seed", "serf-test-joiner-3"])("a container named %s is refused", (name) => {
  expect(settingsErrorsOf({}, { containers: [name] })).toEqual([
    `the engine has a container named ${name} that does not belong to this stack, which needs the name; ` +
      `rename it with \`docker rename ${name} NAME\`, remove it, or give the stack another name`,
  ]);
});

test("a container with the host agent's name is refused if the host agent is a container", () => {
  const others = { containers: ["serf-test-host"] };
  expect(settingsErrorsOf({}, others)).toEqual([]);
  expect(settingsErrorsOf({ hostAgentIn: "container" }, others)).toHaveLength(1);
});

test("the names of the scheduler and of two balancers' port proxies also conflict, if the stack has them", () => {
  const containers = ["serf-test-clock", "serf-test-balancer-port-8080"];
  const app = { image: "nginx", port: 80 };
  const job = { image: "nginx", schedule: "0 3 * * *" };
  const stack = (balancer: object) => ({
    groups: JSON.stringify({ web: { count: 1, app }, nightly: { count: 1, app: job } }),
    balancer: JSON.stringify({ port: 8080, ...balancer }),
  });
  expect(settingsErrorsOf({}, { containers })).toEqual([]);
  expect(settingsErrorsOf(stack({}), { containers })).toHaveLength(1);
  expect(settingsErrorsOf(stack({ count: 2 }), { containers })).toHaveLength(2);
});

test.each([{}, labelsOf("serf", "other"), { "serf.project": "serf" }])(
  "a network with the labels %j is refused",
  (found) => {
    expect(settingsErrorsOf({}, {}, [{ name: network, labels: found }])).toEqual([
      "the engine has a network named serf-test that does not belong to this stack, which needs the name; " +
        "remove it with `docker network rm serf-test`, or give the stack another name",
    ]);
  },
);

test("a volume is refused, except a data volume with retainData", () => {
  const others = { volumes: ["serf-test-config", "serf-test-data"] };
  const [config, data, ...more] = settingsErrorsOf({}, others);
  expect(config).toMatch(
    /volume named serf-test-config .*; remove it with `docker volume rm serf-/,
  );
  expect(data).toMatch(
    /volume named serf-test-data .*with `pulumi config set retainData true`, remove/,
  );
  expect(more).toEqual([]);
  expect(settingsErrorsOf({ retainData: "true" }, others)).toEqual([config]);
});

test("an image is refused, including a group's", () => {
  const settings = parseSettings({}, place);
  const images = [settings, { ...settings, serfVersion: "0.10.4" }].map((choice) =>
    imageRef(names.prefix, choice),
  );
  expect(settingsErrorsOf({}, { images })).toHaveLength(1);
  const groups = '{"web":{"count":1,"serfVersion":"0.10.4"},"db":1}';
  const found = settingsErrorsOf({ groups }, { images });
  expect(found).toHaveLength(2);
  expect(found[1]).toContain(`remove it with \`docker image rm ${images[1]!}\``);
});

test("a stack of the same name with another state conflicts if it uses a required name", () => {
  const other = labelsOf("serf", "test", "other");
  const seed = {
    id: "1",
    name: "serf-test-seed",
    isRunning: true,
    published: [],
    engine: onlyEngine,
    labels: other,
  };
  const lease = { "serf.owner": "anna", "serf.backend": "file://host/home/anna/state" };
  const otherStates = {
    containers: [{ ...seed, created: Date.UTC(2026, 11, 17, 20, 5) }],
    networks: [],
    volumes: [{ name: "serf-test-lease", labels: { ...other, ...lease }, engine: onlyEngine }],
  };
  expect(otherStateErrors(labels, otherStates, ["serf-test-joiner-1"])).toEqual([]);
  expect(otherStateErrors(labels, otherStates, ["serf-test-seed"])).toEqual([
    "the engine has the stack test of anna, created 2026-12-17 20:05 UTC, with its state in " +
      "file://host/home/anna/state, which is not the current state; to work on that one, move that state to a backend " +
      "that both reach; or give yours another name, " +
      "`npm start -- --stack NAME`, or, if that state is lost, remove what it has here with " +
      "`npm stop -- --stack test`",
  ]);
});
