import * as pulumi from "@pulumi/pulumi";
import { setTimeout } from "node:timers/promises";
import { describe, expect, test, vi } from "vitest";
import { declare, type Declared, told } from "../support/mocks.ts";
import { deploy, deployProgram, joinersIn } from "../support/program.ts";
import released from "../../interface/released/4dc0e040.index.ts";
import { Joiners, type JoinersArgs } from "../../../components/cluster/joiners.ts";
import { editedProgram } from "../support/editedProgram.ts";

const fiveJoiners = editedProgram({ args: { count: 5 } });

test("the count in a program decides how many joiners are declared, waited for and returned", async () => {
  const { declared, outputs } = await deployProgram(fiveJoiners, { config: { joiners: "3" } });
  const names = [1, 2, 3, 4, 5].map((index) => `serf-test-joiner-${index}`);
  expect(
    joinersIn(declared)
      .map(({ inputs }) => inputs["name"])
      .sort(),
  ).toEqual(names);
  const expected = told(declared, "convergence")["expected"] as { readonly name: string }[];
  expect(expected.map(({ name }) => name).filter((name) => name.includes("joiner"))).toEqual(names);
  expect(outputs["joiners"]).toMatchObject(names.map((name) => ({ name })));
});

/** Without the roster, which is written before `index.ts` declares its joiners. */
const sorted = (declared: readonly Declared[]) =>
  declared
    .toSorted((a, b) => `${a.type} ${a.name}`.localeCompare(`${b.type} ${b.name}`))
    .map((resource) => JSON.stringify(resource).replace(/(?<=-data\\":\\")seed[^\\]*/, ""));

const engines = {
  engines: JSON.stringify(["a", "b"].map((name) => ({ name, host: `tcp://${name}.example:2375` }))),
  registry: "registry.example:5000/serf",
  gossipPort: "auto",
  rpcPort: "auto",
};

test.each([
  { joiners: "3" },
  { joiners: "3", maxUnavailable: "2" },
  { joiners: "3", agent: '{"log_level": "debug"}' },
  { joiners: "0", tags: '{"site": "lab"}', handlers: '{"hosts": true}' },
  { joiners: "1", profile: "wan", limits: '{"memory": 96}', retainData: "true" },
])("joiners beyond the setting are declared like the others with %o", async (config) => {
  const { declared } = await deployProgram(fiveJoiners, { config });
  const planned = await deploy({ config: { ...config, joiners: "5" } });
  expect(sorted(declared)).toEqual(sorted(planned.declared));
});

test.each([
  ["advertise", { advertise: "192.0.2.1", encryptGossip: "false" }],
  ["metrics", { metrics: '{"port": 9100}' }],
  ["engines", engines],
])("joiners that would ignore %s are refused before any resource", async (setting, config) => {
  const declared: Declared[] = [];
  await expect(
    deployProgram(fiveJoiners, { config: { joiners: "3", ...config } }, declared),
  ).rejects.toThrow(
    `index.ts gives Joiners a count of 5, but joiners is 3, and the additional members would ignore ${setting}; ` +
      "run `pulumi config set --stack test joiners 5`.",
  );
  // The SDK registers resources in the background.
  await setTimeout(100);
  expect(declared.map(({ name }) => name)).toEqual(["default-engine"]);
});

test("a count that the setting covers is not refused", async () => {
  const config = { joiners: "5", metrics: '{"port": 9100}' };
  expect(joinersIn((await deployProgram(fiveJoiners, { config })).declared)).toHaveLength(5);
});

const groups = JSON.stringify({
  web: { count: 1, app: { image: "nginx:1.29", port: 80 } },
  cache: { count: 1, workload: { image: "redis:8" } },
});

describe("the index.ts of the last release", () => {
  test.each([{}, { join: "gateway" }, { join: "dns" }, { groups, balancer: '{"port": 8080}' }])(
    "declares what today's does with %o",
    async (config) => {
      const [before, today] = [await deployProgram(released, { config }), await deploy({ config })];
      expect(sorted(before.declared)).toEqual(sorted(today.declared));
      expect(before.outputs).toEqual(today.outputs);
    },
  );
});

test("as a stack, a program returns its outputs, and its errors have no stack trace", async () => {
  vi.stubEnv("SERF_OFFLINE", "true");
  const { returned } = await declare(fiveJoiners, { preview: true });
  expect(returned).toMatchObject({ seed: { name: "serf-test-seed" } });
  const invalid = declare(fiveJoiners, { preview: true, config: { dockerHost: "http://there" } });
  await expect(invalid).rejects.toThrow(pulumi.RunError);
});

describe("an edited index.ts", () => {
  const edited = (edit: (args: JoinersArgs) => object) =>
    editedProgram({ atEnd: (_, args) => edit(args) });

  test("adds outputs, but replaces none", async () => {
    const { outputs } = await deployProgram(
      edited(({ joinAddress }) => ({ outputs: { joinAddress } })),
    );
    expect(outputs).toMatchObject({ joinAddress: "172.30.0.2", network: "serf-test" });
    await expect(deployProgram(edited(() => ({ outputs: { seed: 1 } })))).rejects.toThrow(
      "index.ts adds the output seed, which the stack already has; choose another name.",
    );
  });

  test("is told where a returned key belongs", async () => {
    const warn = vi.spyOn(pulumi.log, "warn").mockResolvedValue();
    await deployProgram(edited(() => ({ url: "x" })));
    expect(warn).toHaveBeenCalledWith(expect.stringContaining("return `outputs: { url }`"));
  });

  test("is sent to the setting groups for a second Joiners", async () => {
    await expect(deployProgram(edited((args) => new Joiners("web", args)))).rejects.toThrow(
      /second Joiners, web.*pulumi config set .*--path groups.web.count 3`/,
    );
  });
});
