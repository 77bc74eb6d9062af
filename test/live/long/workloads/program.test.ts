import { chmodSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { packedPackage, programFor } from "../../support/installedProgram.ts";

// The tests run in order.

const program = programFor("workload", 600_000);
const image = "serf-e2e-workload-program:latest";
const member = "workload-test-app-web-1";
const metricsPort = 18_751;
const imageIds: string[] = [];

async function moveTag(content: string): Promise<void> {
  program.write("site/Dockerfile", `FROM ${await busyboxImage()}\nENV CONTENT=${content}\n`);
  const args = ["build", "--quiet", "--tag", image, join(program.folder, "site")];
  imageIds.push((await docker(args, 120_000)).trim());
}

/** A preview of another revision knows none of the command's outputs, and rebuilds the members' images. */
async function declare(revision: number): Promise<void> {
  program.write("handlers/note", `#!/bin/sh\n# ${revision}\n`);
  chmodSync(join(program.folder, "handlers", "note"), 0o700);
  program.declare(`
    import { local } from "@pulumi/command";
    import { SerfCluster } from "serf-cluster";
    const version = new local.Command("version", { create: "echo 1.2.3", triggers: [${revision}] }).stdout;
    const secretEnvironment = { PASSWORD: "password" };
    const workload = {
      image: "${image}",
      command: ["sh", "-c", "serf tags -set version=$VERSION && exec httpd -f -p 8000"],
      environment: { VERSION: version },
      secretEnvironment,
      port: 8000,
    };
    const app = {
      image: version.apply(() => "${await busyboxImage()}"),
      command: ["sleep", "3600"],
      secretEnvironment,
      stopTimeout: 0,
    };
    new SerfCluster("app", {
      joiners: 0,
      metrics: { port: ${metricsPort} },
      handlerFolder: "./handlers",
      secrets: { password: version },
      groups: { web: { count: 1, workload }, idle: { count: 1, app } },
    });
  `);
}

const content = async () => (await docker(["exec", member, "sh", "-c", "echo $CONTENT"])).trim();

beforeAll(async () => {
  await program.install(await packedPackage());
  await program.pulumi("stack", "init", "test");
  for (const folder of ["site", "handlers"]) mkdirSync(join(program.folder, folder));
  await moveTag("reviewed");
  return async () => {
    // Docker may have removed an untagged one with the last image that was built on it.
    for (const id of imageIds) await docker(["image", "rm", "--force", id]).catch(() => undefined);
  };
});

test("a workload of SerfCluster gets an output of another resource", async () => {
  await declare(1);
  await program.pulumi("up", "--yes");
  const tagged = ["serf", "members", "-tag", "version=1.2.3"];
  expect(await docker(["exec", "workload-test-app-seed", ...tagged])).toContain("app-web-1");
});

test("the cluster serves its metrics", async () => {
  const metrics = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text();
  expect(metrics).toContain(`serf_member_ready{group="web",member="${member}"} 1`);
});

test("a saved plan deploys the reviewed image, also if what it did not know turns out to be the same", async () => {
  await declare(2);
  await program.pulumi("preview", "--save-plan", "plan.json");
  await moveTag("later");
  await program.pulumi("up", "--yes", "--skip-preview", "--plan", "plan.json");
  expect(await docker(["exec", member, "cat", "/etc/serf/handlers/note"])).toContain("# 2");
  expect(await content()).toBe("reviewed");
});

test("the next `up` follows the tag", async () => {
  await program.pulumi("up", "--yes", "--skip-preview");
  expect(await content()).toBe("later");
  await program.takeDown();
});
