import * as pulumi from "@pulumi/pulumi";
import { expect, test, vi } from "vitest";
import { declare, told } from "../support/mocks.ts";
import { deployProgram, joinersIn } from "../support/program.ts";
import { appsLayer } from "../../../components/apps/appsLayer.ts";
import { declareBase } from "../../../components/cluster/base.ts";
import { declareImages } from "../../../components/cluster/images.ts";
import { Joiners } from "../../../components/cluster/joiners.ts";
import { Seed } from "../../../components/cluster/seed.ts";
import { stackProgram } from "../../../components/program.ts";

/** Like index.ts, with a number of its own. */
const fiveJoiners = stackProgram(appsLayer, (plan) => {
  const images = declareImages(plan);
  const image = images.memberImage;
  const base = declareBase(plan, images);
  const seed = new Seed("seed", { image, base }, base.seedOptions);
  const joiners = new Joiners(
    "joiners",
    { image, count: 5, joinAddress: seed.ip, base },
    base.joinersOptions,
  );
  return { images, base, seed, joiners, host: base.joinHost(seed.endpoint, joiners) };
});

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

test("as a stack, a program returns its outputs, and its errors have no stack trace", async () => {
  vi.stubEnv("SERF_OFFLINE", "true");
  const { returned } = await declare(fiveJoiners, { preview: true });
  expect(returned).toMatchObject({ seed: { name: "serf-test-seed" } });
  const invalid = declare(fiveJoiners, { preview: true, config: { dockerHost: "http://there" } });
  await expect(invalid).rejects.toThrow(pulumi.RunError);
});
