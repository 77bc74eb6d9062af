/**
 * `npm run test:current`: runs the quick live tests, or those that the command line names, on a simulated host that is as close
 * to a user's as packages allow. docs/contributing/tests.md lists what it has.
 */
import { mkdir, symlink } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { clientEngine } from "../../../lib/docker/engine.ts";
import { fallbackImages } from "../../../lib/docker/images/fallbackImages.ts";
import { UserError } from "../../../lib/system/errors.ts";
import { reporterArgs, vitestCommand } from "../../../cli/development/testSuites.ts";
import { main } from "../../../cli/setup/main.ts";
import { toolchain } from "../../../cli/setup/toolchain.ts";
import { during, say } from "../../../cli/setup/tools/progress.ts";
import { startDockerd } from "../support/hosts/dockerd.ts";
import type { SimulatedHost } from "../support/hosts/host.ts";
import { whyHostsUnavailable, Site, siteFolder } from "../support/hosts/site.ts";
import { provideBusybox } from "./busybox.ts";
import { debianTesting } from "./debianTesting.ts";
import { provideClient, provideEngine } from "./docker.ts";

const network = { name: "serf-curr", prefix: "10.213.90" };
const folder = siteFolder(network);

await main(async () => {
  const skipReason = whyHostsUnavailable();
  if (skipReason !== undefined) throw new UserError(skipReason);
  // Also for this machine's engine, which turns IP forwarding on.
  await toolchain(clientEngine());
  const [engine, client] = [await provideEngine(), await provideClient()];
  const path = [client, engine, process.env["PATH"]].join(delimiter);
  process.env["PATH"] = path;
  delete process.env["DOCKER_CONTEXT"];
  delete process.env["DOCKER_HOST"];
  const site = await Site.open(network);
  try {
    const host = await site.host(network.name, 2);
    await startDocker(host, client);
    await during("making base images", () => makeImages(host));
    await sayVersions(host);
    const typed = process.argv.slice(2);
    const projects = typed.some((argument) => !argument.startsWith("-"))
      ? ["main", "quick", "engine", "long", "exclusive"]
      : ["main", "quick"];
    return await host.foreground(process.execPath, [
      ...vitestCommand("run"),
      ...reporterArgs(typed, { printsErrorsEarly: true }),
      ...projects.map((name) => `--project=${name}`),
      ...typed,
    ]);
  } finally {
    await site.close();
  }
});

async function startDocker(host: SimulatedHost, client: string): Promise<void> {
  const [plugins, usualPlace] = [join(folder, "cli-plugins"), "/usr/local/lib/docker/cli-plugins"];
  await mkdir(plugins);
  await symlink(join(client, "docker-buildx"), join(plugins, "docker-buildx"));
  await host.run("mkdir", ["-p", usualPlace]);
  await host.run("mount", ["--bind", plugins, usualPlace]);
  const config = { features: { "containerd-snapshotter": true } };
  await startDockerd(host, join(folder, "docker"), config, () => host.run("docker", ["version"]));
}

async function makeImages(host: SimulatedHost): Promise<void> {
  const env = await debianTesting(join(folder, "apt"));
  const script = join(import.meta.dirname, "makeImages.ts");
  await host.run(process.execPath, [script, await provideBusybox(env)], { env, timeout: 900_000 });
}

async function sayVersions(host: SimulatedHost): Promise<void> {
  const inImage = ["run", "--rm", fallbackImages.haproxyImage];
  const commands = [
    ["info", "--format", "Docker {{.ServerVersion}}, {{.DriverStatus}}"],
    ["--version"],
    ["buildx", "version"],
    [...inImage, "busybox", "--help"],
    [...inImage, "haproxy", "-v"],
  ];
  for (const command of commands) {
    say((await host.run("docker", command, { timeout: 60_000 })).split("\n")[0]!);
  }
}
