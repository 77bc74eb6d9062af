import { cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { toolchain } from "../../../cli/setup/toolchain.ts";
import { clientEngine } from "../../../lib/docker/engine.ts";
import { describeUnless } from "../support/describeUnless.ts";
import { askEveryMember } from "../support/gossip.ts";
import { whyHostsUnavailable } from "../support/hosts/site.ts";
import { packedPackage, type Program, programFor } from "../support/installedProgram.ts";
import type { BedEngine } from "./bed/bedEngine.ts";
import { bedOf } from "./bedStack.ts";

// Clusters of programs in which the package is installed, on a bed of two engines.

describeUnless(whyHostsUnavailable(), "a cluster of a program", () => {
  const bed = bedOf({ engines: 2, managers: 1 });
  afterAll(() => {
    vi.unstubAllEnvs();
  });
  const programs = [programFor("spread", 900_000), programFor("services", 900_000)] as const;

  beforeAll(async () => {
    // The images are built on this engine, and the commands inspect it.
    vi.stubEnv("DOCKER_HOST", bed.manager.dockerHost);
    await toolchain(clientEngine());
    const file = await packedPackage();
    for (const program of programs) await program.install(file);
  });

  async function namesOn(engine: BedEngine): Promise<string[]> {
    const list = await engine.docker(["ps", "--all", "--format", "{{.Names}}"]);
    return list.split("\n").filter(Boolean).sort();
  }

  async function bringUp(program: Program): Promise<unknown> {
    await program.pulumi("stack", "init", "test");
    await program.pulumi("up", "--yes", "--skip-preview");
    const second = await program.pulumi("up", "--yes", "--skip-preview", "--expect-no-changes");
    expect(second).not.toContain("interrupted");
    return await program.outputs();
  }

  async function takeDown(program: Program): Promise<void> {
    await program.pulumi("destroy", "--yes", "--skip-preview");
    for (const engine of bed.engines) expect(await namesOn(engine)).toEqual([]);
  }

  test("is on two engines, with a handler of the program's own", async () => {
    const [program] = programs;
    mkdirSync(join(program.folder, "handlers"));
    const script = "#!/bin/sh\necho here\n";
    writeFileSync(join(program.folder, "handlers", "where"), script, { mode: 0o755 });
    program.declare(`
      import { SerfCluster } from "serf-cluster";

      const app = new SerfCluster("app", {
        joiners: 2,
        engines: ${JSON.stringify(bed.engineSettings)},
        ...${JSON.stringify(bed.registrySettings)},
        handlerFolder: "./handlers",
        handlers: { where: "query:where" },
      });
      export const members = app.members.apply((all) => all.map(({ name }) => name));
      export const host = app.provider.host;
    `);
    const names = ["joiner-1", "joiner-2", "seed"].map((name) => `spread-test-app-${name}`);
    expect(await bringUp(program)).toEqual({ members: names, host: bed.manager.dockerHost });
    const [first = [], second = []] = await Promise.all(bed.engines.map(namesOn));
    expect([...first, ...second].sort()).toEqual(names);
    expect(second).toHaveLength(1);

    const answers = await askEveryMember(() =>
      program.command("query", "where", "--expect", "all"),
    );
    expect(answers.match(/here/g)).toHaveLength(3);
    expect(await program.command("status")).toContain("test-app is healthy");
    expect(await program.command("drift")).toContain("nothing differs");

    const colleague = program.clone();
    try {
      const own = join(colleague.folder, "handlers");
      mkdirSync(own);
      writeFileSync(join(own, "where"), script, { mode: 0o755 });
      await colleague.pulumi("preview", "--stack", "test", "--expect-no-changes");
    } finally {
      rmSync(colleague.folder, { recursive: true });
    }
    await takeDown(program);
  });

  test("is services of a Swarm, with an app that they reach by its name", async () => {
    const [, program] = programs;
    cpSync("examples/web", join(program.folder, "web"), { recursive: true });
    program.declare(`
      import * as docker from "@pulumi/docker";
      import { SerfCluster } from "serf-cluster";

      const provider = new docker.Provider("manager", { host: "${bed.manager.dockerHost}" });
      const site = { build: "./web", port: 8000, check: "/" };
      const app = new SerfCluster(
        "app",
        {
          swarm: "services",
          ...${JSON.stringify(bed.registrySettings)},
          convergenceTimeout: 180,
          groups: { web: { count: 2, app: site } },
        },
        { provider },
      );
      export const sizes = app.groups.apply((groups) =>
        Object.fromEntries(Object.entries(groups).map(([name, { length }]) => [name, length])),
      );
      export const address = app.apps.apply(({ web }) => web);
    `);
    const { sizes, address } = (await bringUp(program)) as { sizes: object; address: string };
    await program.pulumi("preview", "--expect-no-changes");
    expect(sizes).toEqual({ host: 2, seed: 1, web: 2 });
    const host = await bed.manager.docker(["ps", "--quiet", "--filter", "label=serf.role=host"]);
    const asked = ["exec", host.trim(), "wget", "-q", "-O-", `http://${address}/`];
    expect(await bed.manager.docker(asked)).toMatch(/\S/);
    expect(await program.command("members")).toContain("services-test-app-web.1.");
    expect(await program.command("drift")).toContain("nothing differs");
    await takeDown(program);
  });
});
