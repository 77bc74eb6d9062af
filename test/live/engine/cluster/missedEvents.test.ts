import { expect, test } from "vitest";
import { newKey } from "../../../../lib/serf/keyring.ts";
import { docker } from "../../../support/docker.ts";
import { membersIn } from "../../support/inspect.ts";
import { ClusterBed } from "./bed.ts";

// docker/member has the cases that need no deployment.

const handlerFolder = "test/live/engine/cluster/scripts";
const common = { gossipKey: newKey(), hostAgent: false, handlerFolder, handlers: { note: "user" } };

// Each advertises the gateway of the other's network, which is an address of the host outside its own subnet.
const bedOf = (name: string, config: object) =>
  new ClusterBed(`e2e-missed-${name}`, { ...common, ...config }, { isUp: false });
const near = bedOf("near", {
  subnet: "10.231.117.0/24",
  advertise: "10.231.118.1",
  advertisePorts: "28700-28709",
  rpcPort: 18_971,
  joiners: 1,
});
const far = bedOf("far", {
  subnet: "10.231.118.0/24",
  advertise: "10.231.117.1",
  advertisePorts: "28710-28719",
  rpcPort: 18_972,
  joiners: 0,
});
const members = [near.names.seed, near.named("joiner-1")];
const wait = { timeout: 60_000, interval: 500 };

const serf = (member: string, ...args: string[]) =>
  docker(["exec", member, "serf", ...args], 60_000);
const meet = () =>
  serf(far.names.seed, "join", "-replay", "10.231.118.1:28700", "10.231.118.1:28702");
const read = (member: string, file: string) =>
  docker(["exec", member, "sh", "-c", `sort "$SERF_DATA/${file}"`]).catch(() => "");

async function expectEvents(...names: string[]): Promise<void> {
  for (const member of members)
    await expect.poll(() => read(member, "events"), wait).toBe(`${names.join("\n")}\n`);
}

test("members get the events of the other half after a restart and a deployment during a partition", async () => {
  await far.configure({});
  await near.up();
  await far.up();
  await meet();
  const clocks = () =>
    Promise.all(
      [...members, far.names.seed].map((name) =>
        docker([
          "exec",
          name,
          "grep",
          "-o",
          '"Clock":[0-9]*',
          `/var/lib/serf/${name}/event-position`,
        ]),
      ),
    );
  await expect.poll(async () => new Set(await clocks()).size, wait).toBe(1);

  // The halves take turns, so neither hears the other.
  await docker(["stop", ...members], 60_000);
  const alive = async () =>
    (await membersIn(far.names.seed)).filter(({ status }) => status === "alive");
  await expect.poll(alive, wait).toHaveLength(1);
  await serf(far.names.seed, "event", "-coalesce=false", "far");
  await docker(["pause", far.names.seed]);
  await docker(["start", ...members]);
  await near.up();
  await serf(near.names.seed, "event", "-coalesce=false", "near");
  await expectEvents("near");
  await near.up({ tags: { zone: "b" } });

  await docker(["unpause", far.names.seed]);
  await meet();
  await expectEvents("far", "near");
});
