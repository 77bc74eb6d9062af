// The real index.ts, to which a user may have added resources, outputs and keys. All other tests run test/support/program.ts.
import { readFileSync } from "node:fs";
import { expect, test, vi } from "vitest";
import { parse } from "yaml";
import type * as index from "../../index.ts";
import { table } from "../../lib/settings/table.ts";
import { configurationsIn, type Declared, ofType, told, types } from "./support/mocks.ts";
import { deploy, deployProgram, joinersIn } from "./support/program.ts";

/** The defaults of the keys that a user has declared, which Pulumi would pass to the program. */
function ownDefaults(): Record<string, string> {
  const { config } = parse(readFileSync("Pulumi.yaml", "utf8")) as {
    readonly config: Readonly<Record<string, { readonly default?: unknown }>>;
  };
  const own = Object.entries(config).filter(([key]) => !(key in table));
  const asText = (value: unknown) => (typeof value === "string" ? value : JSON.stringify(value));
  return Object.fromEntries(own.map(([key, entry]) => [key, asText(entry.default ?? "1")]));
}

const reports = {
  seed: {
    networkDatas: [{ networkName: "serf-test", ipAddress: "10.9.0.77" }],
    ports: [{ internal: 7946, external: 7999 }],
  },
};

async function deployIndex(joiners: string) {
  const { default: program } = await vi.importActual<typeof index>("../../index.ts");
  const config = { ...ownDefaults(), joiners };
  return await deployProgram(program, { config, reports, acceptsAnyType: true });
}

test.each([1, 4])("%i joiners run the seed's image, and join its ip output", async (count) => {
  const { declared } = await deployIndex(String(count));
  const { name: image } = ofType(declared, types.image)["image"]!.inputs;
  const members = [ofType(declared, types.container)["seed"]!, ...joinersIn(declared)];
  expect(members.map(({ inputs }) => inputs["image"])).toEqual(Array(count + 1).fill(image));
  expect(configurationsIn(declared, "joiners").groupConfigs).toMatchObject([
    { join: ["10.9.0.77"] },
  ]);
});

test("a command resource joins the host to the seed's endpoint", async () => {
  const { declared } = await deployIndex("2");
  expect(ofType(declared, types.command)["host"]!.inputs["create"]).toMatch(/hostAgent.ts start$/);
  expect(told(declared, "host")).toMatchObject({ join: "127.0.0.1:7999" });
});

test("it has all resources and outputs of the tests' program", async () => {
  const namesOf = (declared: readonly Declared[]) => declared.map((r) => `${r.type} ${r.name}`);
  const [real, ofTests] = [await deployIndex("2"), await deploy({ config: { joiners: "2" } })];
  expect(namesOf(real.declared)).toEqual(expect.arrayContaining(namesOf(ofTests.declared)));
  expect(Object.keys(real.outputs)).toEqual(expect.arrayContaining(Object.keys(ofTests.outputs)));
});
