import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { fieldOf, membersIn, remainsOf, withStatus } from "../../support/inspect.ts";
import { projectWith, temporaryFolder } from "../../support/stack.ts";

// The tests run in order, with one stack and with foreign Docker objects that have the stack's names.

const stack = "e2e-foreign";
const config = { subnet: "172.31.229.0/24", gossipPort: 18191, rpcPort: 18192, joiners: 1 };
const [network, data, settings] = ["", "-data", "-config"].map(
  (part) => `serf-${stack}${part}`,
) as [string, string, string];

const guest = "e2e-guest";

const folder = temporaryFolder();
writeFileSync(join(folder, "precious"), "");
afterAll(() => docker(["volume", "rm", "--force", data, settings]));
const project = projectWith({ [stack]: config }, { isUp: false });
afterAll(() => docker(["rm", "--force", guest], 60_000));

/** A volume as restored by a user: with other labels and options, and a file in it. */
async function restore(volume: string): Promise<void> {
  const options = ["type=none", "o=bind", `device=${folder}`].flatMap((item) => ["--opt", item]);
  await docker(["volume", "create", "--label", "backup=1", ...options, volume]);
}

const isKept = () => existsSync(join(folder, "precious"));

test("names that are taken are refused before anything is created", async () => {
  await docker(["network", "create", "--subnet", "172.31.229.128/25", network]);
  await docker(["volume", "create", settings]);
  await restore(data);
  const container = `${network}-joiner-1`;
  const image = await busyboxImage();
  await docker(["create", "--name", container, "--network", "none", image, "true"], 60_000);
  const output = await project.refuse("start", "--stack", stack);
  expect(output).toContain(`a container named ${container} that does not belong to this stack`);
  expect(output).toContain(`has a network named ${network} that does not belong to this stack`);
  expect(output).toContain(`which overlaps the Docker network ${network} (172.31.229.128/25)`);
  expect(output).toContain(`has a volume named ${settings} that does not belong to this stack`);
  expect(output).toContain(`has a volume named ${data} that does not belong to this stack`);
  expect(await remainsOf(stack)).toEqual([`named ${container}`]);
  await docker(["rm", container]);
  await project.succeed("stop", "--stack", stack);
  await docker(["network", "rm", network]);
  await docker(["volume", "rm", settings]);
  expect(await docker(["volume", "ls", "--quiet", "--filter", `name=${data}`])).toBe(`${data}\n`);
});

test("a restored data volume is used on request, is not replaced, and is kept after the stack", async () => {
  project.configure(stack, { ...config, retainData: true });
  await project.succeed("start", "--stack", stack);
  expect(existsSync(join(folder, `serf-${stack}-seed`))).toBe(true);
  await project.expectNoChange(stack);
  expect(await project.succeed("drift", "--stack", stack)).toContain("nothing differs");
  project.configure(stack, config);
  expect((await project.run("start", "--stack", stack)).output).toContain("retainData true");
  await project.succeed("stop", "--stack", stack);
  expect(isKept()).toBe(true);
  await docker(["volume", "rm", data]);
});

test("a container on the network is reported before members are removed, and is otherwise left alone", async () => {
  await project.succeed("start", "--stack", stack);
  const image = await fieldOf(`${network}-seed`, "Config.Image");
  const sleep = ["--entrypoint", "sleep", image, "600"];
  await docker(["run", "--detach", "--name", guest, "--network", network, ...sleep]);
  project.configure(stack, { ...config, subnet: "172.31.164.0/24" });
  expect(await project.refuse("start", "--stack", stack)).toContain(
    `docker network disconnect ${network} ${guest}`,
  );
  expect(withStatus(await membersIn(`${network}-seed`), "alive")).toHaveLength(3);
  project.configure(stack, config);
  await project.succeed("start", "--stack", stack);
  await docker(["rm", "--force", guest], 60_000);
});

test("a volume that was replaced by somebody else's is not removed with the stack", async () => {
  await docker(["rm", "--force", `${network}-seed`, `${network}-joiner-1`], 60_000);
  await docker(["volume", "rm", data]);
  await restore(data);
  expect(await project.exit(1, "stop", "--stack", stack)).toContain(
    `a volume named ${data} that does not belong to stack ${stack}`,
  );
  expect(isKept()).toBe(true);
  await docker(["volume", "rm", data]);
  await project.succeed("stop", "--stack", stack);
  expect(await remainsOf(stack)).toEqual([]);
});
