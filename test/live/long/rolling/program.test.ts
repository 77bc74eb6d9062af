import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { packedPackage, programFor } from "../../support/installedProgram.ts";

// `SerfCluster` beside resources that use its outputs.

const program = programFor("company", 600_000);
const member = (index: number) => `company-test-app-db-${index}`;

async function declare(count: number, rest = ""): Promise<void> {
  program.declare(`
    import { local } from "@pulumi/command";
    import { SerfCluster } from "serf-cluster";
    const workload = {
      image: "${await busyboxImage()}",
      command: ["sh", "-c", "trap 'sleep 3; exit' TERM; sleep 9999 & wait"],
      minUptime: 1,
      leaveCommand: "echo handing over > /proc/1/fd/1",
    };
    const groups = { db: { count: ${count}, workload } };
    const cluster = new SerfCluster("app", { joiners: 0, maxUnavailable: 1, groups });
    ${rest}
  `);
}

const up = () => program.pulumi("up", "--yes", "--skip-preview");

beforeAll(async () => {
  await program.install(await packedPackage());
  await program.pulumi("stack", "init", "test");
  await declare(3);
  await up();
});

test("members leave after the resources that use the cluster's outputs, and not if one of them fails", async () => {
  const user = (create: string) =>
    `new local.Command("user", { create: "${create}", triggers: [cluster.members] });`;
  await declare(1, user("exit 1"));
  await expect(up()).rejects.toThrow("exit status 1");
  expect(await docker(["logs", member(3)])).not.toContain("handing over");
  await declare(1, user(`sleep 5; docker exec ${member(3)} true`));
  expect(await up()).toMatch(/db-3 has run its leaveCommand.*db-2 has run its leaveCommand/s);
  await program.takeDown();
});
