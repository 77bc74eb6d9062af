import { expect, test } from "vitest";
import { configurationsIn, labelsIn, ofType, types } from "../../support/mocks.ts";
import { deployProgram } from "../../support/program.ts";
import { editedProgram } from "../../support/editedProgram.ts";

// The settings have three joiners of another image.
const image = "serf:mine";

async function declareCluster(count: number, config = {}) {
  const reports = {
    seed: { networkDatas: [{ networkName: "serf-test", ipAddress: "10.5.0.99" }] },
  };
  const program = editedProgram({ args: { count, image } });
  const { declared } = await deployProgram(program, { config, reports });
  const containers = Object.values(ofType(declared, types.container)).map((container) => {
    const { name, image: used, networksAdvanced } = container.inputs;
    const [{ ipv4Address }] = networksAdvanced as [{ ipv4Address: string }];
    const role = labelsIn(container)["serf.role"];
    return [name, used === image ? "given" : "planned", ipv4Address, role].join(" ");
  });
  const { groupConfigs } = configurationsIn(declared, "joiners");
  const joins = groupConfigs.map(({ group, join }) => [group, ...join]);
  return { containers: containers.sort(), joins };
}

test.each([0, 1, 5])(
  "a count of %i gives that many containers of the image, which join the seed",
  async (count) => {
    const { containers, joins } = await declareCluster(count);
    expect(containers).toEqual([
      ...Array.from(
        { length: count },
        (_, index) => `serf-test-joiner-${index + 1} given 172.30.0.${index + 3} joiner`,
      ),
      "serf-test-seed given 172.30.0.2 seed",
    ]);
    expect(joins).toEqual(count === 0 ? [] : [["joiner", "10.5.0.99"]]);
  },
);

test("a group keeps its image and its planned addresses, and joins the seed too", async () => {
  const { containers, joins } = await declareCluster(1, { groups: '{"web":{"count":2}}' });
  expect(containers.filter((line) => line.endsWith("joiner"))).toEqual([
    "serf-test-joiner-1 given 172.30.0.5 joiner",
    "serf-test-web-1 planned 172.30.0.3 joiner",
    "serf-test-web-2 planned 172.30.0.4 joiner",
  ]);
  expect(joins).toEqual([
    ["joiner", "10.5.0.99"],
    ["web", "10.5.0.99"],
  ]);
});
