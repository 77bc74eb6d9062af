import { describe, expect, test } from "vitest";
import { readRunningAgent } from "../../../../lib/serf/process.ts";
import { docker } from "../../../support/docker.ts";
import { agentCommand } from "../../support/agents.ts";
import { fieldOf, membersIn } from "../../support/inspect.ts";
import { ClusterBed } from "./bed.ts";

// Members find each other again, with each value of the setting `join`. The tests run in order.

const bed = new ClusterBed("e2e-rejoin", {
  subnet: "172.31.122.0/24",
  gossipPort: 18_944,
  rpcPort: 18_945,
  joiners: 1,
  groups: { web: 1 },
});
const [seed, joiner, web] = [bed.named("seed"), bed.named("joiner-1"), bed.named("web-1")];
const { host, hostAgentDir, network, volumes } = bed.names;

/** Waits until all members see all others alive. */
async function expectWhole(): Promise<void> {
  const expected = [host, joiner, seed, web].map((name) => `${name} alive`);
  const look = async () => {
    const views = [...[seed, joiner, web].map(membersIn), bed.membersOnHost()];
    const all = await Promise.all(views.map((view) => view.catch(() => [])));
    return all.map((members) => members.map(({ name, status }) => `${name} ${status}`).sort());
  };
  await expect.poll(look, { timeout: 90_000, interval: 200 }).toEqual(Array(4).fill(expected));
}

describe.each(["dns", "gateway", "ip"])("join %s", (join) => {
  test("survives a restart of the seed", async () => {
    await bed.up({ join });
    await docker(["stop", seed], 60_000);
    await docker(["start", seed]);
    await expectWhole();
  });

  test("survives the loss of the seed, and gets a new one", async () => {
    await docker(["rm", "--force", seed]);
    await bed.up();
    await expectWhole();
  });

  test("survives a kill and restart of the host agent", async () => {
    process.kill(readRunningAgent(hostAgentDir)!.pid, "SIGKILL");
    await expect.poll(() => readRunningAgent(hostAgentDir), { timeout: 30_000 }).toBeUndefined();
    await bed.up();
    await expectWhole();
  });

  test("lets members join that have lost their snapshots", async () => {
    await docker(["rm", "--force", joiner, web]);
    await docker(["exec", seed, "sh", "-c", `rm -r /var/lib/serf/${joiner} /var/lib/serf/${web}`]);
    await bed.up();
    await expectWhole();
  });
});

test("with dns a joiner finds the seed at another address", async () => {
  await bed.up({ join: "dns" });
  const image = await fieldOf(seed, "Config.Image");
  const elsewhere = "172.31.122.199";
  await docker(["stop", seed, joiner], 60_000);
  await docker(["rm", seed]);
  const place = [
    `--network=${network}`,
    `--ip=${elsewhere}`,
    `--volume=${volumes.config}:/etc/serf/config:ro`,
    "--label=serf.stack=x",
  ];
  const command = agentCommand({ name: seed, address: elsewhere, group: "seed" });
  await docker(["run", "--detach", "--name", seed, ...place, image, ...command]);
  try {
    // It can only find the seed by name, since its snapshot is gone.
    const mount = `${volumes.data}:/var/lib/serf`;
    const remove = ["--entrypoint=rm", image, "-r", `/var/lib/serf/${joiner}`];
    await docker(["run", "--rm", "--volume", mount, ...remove]);
    await docker(["start", joiner]);
    const found = async () =>
      (await membersIn(joiner).catch(() => [])).find(({ name }) => name === seed)?.address;
    await expect.poll(found, { timeout: 30_000, interval: 200 }).toBe(elsewhere);
  } finally {
    // It leaves gracefully, so that the next one can have its name.
    await docker(["stop", seed], 60_000);
    await docker(["rm", "--force", seed]);
  }
  await bed.up({ join: "ip" });
  await expectWhole();
});
