import { chmodSync, mkdirSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { serviceType } from "../../../lib/naming/resourceTypes.ts";
import { idle, scriptedGroup, ScriptedStack } from "../long/apps/scripted.ts";
import { describeUnless } from "../support/describeUnless.ts";
import { whyHostsUnavailable } from "../support/hosts/site.ts";
import { stackOnBed } from "./bedStack.ts";

// The container settings that are not refused on several hosts; test/live/long/apps has them on one. The tests
// run in order.

/** Long enough to exceed Swarm's limit of 63 characters if a service's name contained it twice. */
const stack = "e2e-host-settings";

describeUnless(whyHostsUnavailable(), "container settings on two hosts", () => {
  const { bed, project, onBed } = stackOnBed(stack, { engines: 2, managers: 1 });
  const site = new ScriptedStack(project, stack);
  const run = (name: string, ...args: string[]) => project.succeed(name, ...args, "--stack", stack);

  const everywhere = {
    entrypoint: "sh -c",
    command: [`echo started > /started; ${idle}`],
    envFile: "app.env",
    files: { "/etc/app": "./conf" },
    aliases: ["my_worker"],
    startTimeout: 60,
  };
  const report =
    "cat /started; echo $GREETING; stat -c %a /etc/app/bin/tool; nslookup -type=a my_worker. | grep -q ^Name && echo found";
  const reported = "started\nhello\n750\nfound\n";

  /** The output of a script in each instance. */
  async function inInstances(script: string): Promise<string[]> {
    const outputs = bed.engines.map(async (engine) => {
      const instances = await onBed.idsOn(engine, "app");
      return await Promise.all(
        instances.map((id) => engine.docker(["exec", id, "sh", "-c", script], 60_000)),
      );
    });
    return (await Promise.all(outputs)).flat();
  }

  beforeAll(() => {
    mkdirSync(project.path("conf/bin"), { recursive: true });
    project.write("conf/bin/tool", "tool");
    chmodSync(project.path("conf/bin/tool"), 0o750);
    project.write("app.env", "GREETING=hello\n");
  });

  const longestKey = "k".repeat(64 - `serf-${stack}-app-secrets--1234567`.length);
  const secretsInSwarm = () => bed.manager.docker(["secret", "ls", "--format={{.Name}}"]);

  test("work as Swarm services, with the longest name that is allowed", async () => {
    const groups = { worker: scriptedGroup("", { ...everywhere, secrets: [longestKey] }, 2) };
    project.configure(stack, { ...bed.serviceSettings, joiners: 0, groups });
    await run("pulumi", "config", "set", "--secret", "--path", `secrets.${longestKey}`, "value");
    await site.start();
    const name = (await secretsInSwarm()).split("\n").find((name) => name.includes(longestKey));
    expect(name).toHaveLength(64);
    expect(await inInstances(report)).toEqual([reported, reported]);
    // Version 0.2.0 named services with this pattern. A change of the pattern must not replace a running service.
    const pattern = `pulumi:autonaming.providers.docker.resources["${serviceType}"].pattern`;
    await run(
      "pulumi",
      "config",
      "set",
      "--path",
      pattern,
      "${project}-${stack}-${name}-${hex(7)}",
    );
    await onBed.expectNoChange();
    await run("stop", "--yes");
  });

  test("work on several engines, also after a backup and a restore", async () => {
    const app = {
      ...everywhere,
      checkCommand: "cat /started",
      hostFolders: { "/host": "/etc:ro" },
      containerOptions: { workingDir: "/host" },
      volumes: { my_data: "/data" },
    };
    const db = scriptedGroup(idle, { volumes: { data: "/data" }, startTimeout: 60 });
    site.declare(
      { worker: scriptedGroup("", app, 2), db },
      { ...bed.registrySettings, engines: bed.engineSettings },
    );
    await site.start();
    const ofWorkers = (await inInstances(`[ -f /started ] || exit 0; ${report}; ls passwd`)).filter(
      Boolean,
    );
    expect(ofWorkers).toEqual([`${reported}passwd\n`, `${reported}passwd\n`]);
    await project.expectNoChange(stack);

    const file = project.path("data.tar.gz");
    await inInstances("[ -f /started ] || echo rows > /data/rows");
    await run("backup", "db", file);
    await run("stop", "--yes", "--volumes");
    await run("restore", "db", file);
    await site.start();
    expect((await inInstances("[ -f /started ] || cat /data/rows")).join("")).toBe("rows\n");
  });
});
