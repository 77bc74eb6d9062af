import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { packedPackage, programFor } from "../../support/installedProgram.ts";

const program = programFor("workload");

beforeAll(async () => {
  await program.install(await packedPackage());
  await program.pulumi("stack", "init", "test");
});

test("a workload of SerfCluster gets an output of another resource", async () => {
  program.declare(`
    import { local } from "@pulumi/command";
    import { SerfCluster } from "serf-cluster";
    const version = new local.Command("version", { create: "echo 1.2.3" }).stdout;
    const workload = {
      image: "${await busyboxImage()}",
      command: ["sh", "-c", "serf tags -set version=$VERSION && exec httpd -f -p 8000"],
      environment: { VERSION: version },
      port: 8000,
    };
    new SerfCluster("app", { joiners: 0, groups: { web: { count: 1, workload } } });
  `);
  await program.pulumi("up", "--yes");
  const tagged = ["serf", "members", "-tag", "version=1.2.3"];
  expect(await docker(["exec", "workload-test-app-seed", ...tagged])).toContain("app-web-1");
  await program.pulumi("preview", "--expect-no-changes");
  await program.pulumi("destroy", "--yes", "--skip-preview");
  expect(await program.remains()).toEqual([]);
});
