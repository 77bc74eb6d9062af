import { afterAll, beforeAll, expect, test } from "vitest";
import { newKey } from "../../../../lib/serf/keyring.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { addressOf } from "../../support/hosts/network.ts";
import { Site, whyHostsUnavailable } from "../../support/hosts/site.ts";
import { packedPackage, programFor } from "../../support/installedProgram.ts";
import { membersIn } from "../../support/inspect.ts";

describeUnless(whyHostsUnavailable(), "SerfCluster with peers", () => {
  // This machine's address on a network without other hosts.
  const network = { name: "serf-peer4", prefix: "10.213.104" };
  let site: Site | undefined;
  afterAll(() => site?.close());
  const program = programFor("peers");
  const destroy = (stack: string) =>
    program.pulumi("destroy", "--yes", "--skip-preview", "--stack", stack);
  afterAll(() => destroy("first").catch(() => undefined));

  beforeAll(async () => {
    site = await Site.open(network);
    await program.install(await packedPackage());
  });

  test("joins the seed.endpoint of a StackReference, with a key that a preview does not know", async () => {
    program.declare(`
      import { local } from "@pulumi/command";
      import * as pulumi from "@pulumi/pulumi";
      import { SerfCluster } from "serf-cluster";
      const isFirst = pulumi.getStack() === "first";
      const first = isFirst ? undefined : new pulumi.StackReference("organization/peers/first");
      const cluster = new SerfCluster("app", {
        joiners: 1,
        advertise: "${addressOf(network, 1)}",
        advertisePorts: isFirst ? "26000-26009" : "26010-26019",
        gossipKey: new local.Command("key", { create: "echo ${newKey()}", logging: "none" }).stdout,
        peers: first ? [first.requireOutput("seed").apply((seed) => seed.endpoint)] : [],
      });
      export const seed = cluster.seed;
    `);
    for (const stack of ["first", "second"]) {
      await program.pulumi("stack", "init", stack);
      expect(await program.pulumi("up", "--yes")).not.toContain("The peer");
    }
    const statuses = async () =>
      (await membersIn("peers-first-app-joiner-1"))
        .map(({ port, status }) => `${port!} ${status}`)
        .sort();
    await expect
      .poll(statuses, { timeout: 30_000 })
      .toEqual(["26000 alive", "26002 alive", "26010 alive", "26012 alive"]);
    await program.pulumi("preview", "--expect-no-changes");
    await destroy("second");
    await expect
      .poll(statuses, { timeout: 30_000 })
      .toEqual(["26000 alive", "26002 alive", "26010 left", "26012 left"]);
    await program.pulumi("preview", "--expect-no-changes", "--stack", "first");
    await destroy("first");
    expect(await program.remains()).toEqual([]);
  });
});
