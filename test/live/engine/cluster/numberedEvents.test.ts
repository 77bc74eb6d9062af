import { resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { newKey } from "../../../../lib/serf/keyring.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { ClusterBed } from "./bed.ts";

// A plain agent keeps sending numbered events, two in three of them coalesced, while the members change.

// The gateway of the plain agent's network is an address of the host outside the stack's subnet.
const [plain, advertise, gossipKey] = ["serf-e2e-numbered-plain", "10.231.202.1", newKey()];
const bed = new ClusterBed(
  "e2e-numbered",
  {
    subnet: "10.231.201.0/24",
    advertise,
    advertisePorts: "28760-28779",
    rpcPort: 19_202,
    gossipKey,
    hostAgent: false,
    handlerFolder: "test/live/engine/cluster/scripts",
    handlers: { number: { on: "user", timeout: 60 } },
  },
  { isUp: false },
);
const wait = { timeout: 120_000, interval: 2000 };

const plainAgent = `serf agent -node=plain -bind=${advertise}:28780 -rpc-addr=$SERF_RPC_ADDR -encrypt=${gossipKey} -replay \\
    -retry-join=${advertise}:28760 -event-handler=user=/etc/serf/handlers/number &
  until [ -e /tmp/send ]; do sleep 1; done
  while [ -e /tmp/send ]; do
    n=$((n + 1))
    serf event -coalesce=$((n % 3 > 0)) $n && echo $n >> /tmp/sent
    sleep 1
  done
  touch /tmp/done; wait`;

async function numbersIn(container: string, file: string): Promise<number[]> {
  const text = await docker(["exec", container, "cat", file]);
  return text
    .trim()
    .split("\n")
    .map(Number)
    .sort((a, b) => a - b);
}

const sent = () => numbersIn(plain, "/tmp/sent");
const handledBy = (member: string) =>
  member === "web-1"
    ? numbersIn(bed.named(member), `/var/cache/serf/${bed.named(member)}/numbers`)
    : numbersIn(bed.names.seed, `/var/lib/serf/${bed.named(member)}/numbers`);

async function remove(...members: string[]): Promise<void> {
  const names = members.map((member) => bed.named(member));
  await docker(["stop", ...names], 60_000);
  await docker(["rm", ...names], 60_000);
}

test("each member runs the events of its life once, through a replacement, a restart and a new count", async () => {
  await docker(["network", "create", "--subnet=10.231.202.0/24", plain]);
  onTestFinished(async () => {
    await docker(["rm", "--force", plain]);
    await docker(["network", "rm", plain]);
  });
  const workload = { image: await busyboxImage(), command: "sleep 9999", user: "99", minUptime: 0 };
  const groupsWith = (count: number) => ({ web: { count: 1, workload }, worker: { count } });
  await bed.up({ groups: groupsWith(2) });
  const { image } = (await bed.configure({})).agents.seed.container;
  const options = [
    "--name",
    plain,
    "--network=host",
    "--env=SERF_RPC_ADDR=127.0.0.1:19203",
    "--entrypoint=sh",
    `--volume=${resolve("test/live/engine/cluster/scripts")}:/etc/serf/handlers:ro`,
  ];
  await docker(["run", "--detach", ...options, image, "-c", plainAgent]);
  await expect.poll(() => docker(["logs", plain]), wait).toContain("Join completed");
  await docker(["exec", plain, "touch", "/tmp/send"]);
  await expect.poll(() => handledBy("worker-2"), wait).toContain(3);

  await bed.configure({ groups: groupsWith(1) });
  await remove("worker-2", "worker-1", "web-1");
  const ofFirstLife = await handledBy("worker-2");
  await bed.up();
  await docker(["restart", bed.names.seed, bed.named("web-1")], 60_000);
  const before = (await sent()).length;
  await bed.up({ groups: groupsWith(2) });
  const after = (await sent()).length + 3;
  await expect.poll(sent, wait).toContain(after + 3);
  await docker([
    "exec",
    plain,
    "sh",
    "-c",
    "rm /tmp/send; until [ -e /tmp/done ]; do sleep 1; done",
  ]);

  const all = await sent();
  await expect.poll(() => numbersIn(plain, "/tmp/numbers"), wait).toEqual(all);
  for (const member of ["seed", "worker-1", "web-1"])
    await expect.poll(() => handledBy(member), { ...wait, message: member }).toEqual(all);
  const outsideItsStart = async () =>
    (await handledBy("worker-2")).filter((number) => number <= before || number > after);
  await expect.poll(outsideItsStart, wait).toEqual([...ofFirstLife, ...all.slice(after)]);
});
