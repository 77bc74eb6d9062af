import { expect, test } from "vitest";
import { pause } from "../../../../lib/system/run.ts";
import { newKey } from "../../../../lib/serf/keyring.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { whyHostsUnavailable } from "../../support/hosts/site.ts";
import { census, machines, suspicions } from "./machines.ts";

const perSide = 20;

describeUnless(whyHostsUnavailable(), `${perSide} members on each of two machines`, () => {
  const { a, b, laptop } = machines(3);
  const key = newKey();
  const soon = { timeout: 90_000, interval: 1000 };

  test("form one cluster", async () => {
    for (const machine of [a, b]) {
      // The seed and the host agent count too.
      machine.configure({ joiners: perSide - 2, peers: [a.peer, b.peer] });
      await machine.setKey(key);
      await machine.project.succeed("start");
    }
    await laptop.start(a, { encrypt_key: key, start_join: [b.peer] });
    await expect
      .poll(async () => census(await laptop.members()), soon)
      .toEqual({
        [`${a.address} alive`]: perSide,
        [`${b.address} alive`]: perSide,
        [`${laptop.address} alive`]: 1,
      });
  });

  test("no member fails in ten idle minutes", async () => {
    const since = new Date();
    await pause(600_000);
    const log = (await a.logs(since)) + (await b.logs(since)) + laptop.logs(since);
    const suspected = suspicions(log, await laptop.members());
    // Shared pages count once, spread over the processes.
    const script =
      "for pid in $(pgrep docker-proxy); do grep ^Pss: /proc/$pid/smaps_rollup; done | awk '{ sum += $2 } END { print NR, sum + 0 }'";
    for (const machine of [a, b]) {
      const [processes, kB] = (await machine.host.run("sh", ["-c", script])).trim().split(" ");
      process.stderr.write(
        `${machine.host.name}: ${processes!} docker-proxy processes with ${kB!} kB\n`,
      );
    }
    process.stderr.write(`${suspected.length} suspicions\n${suspected.slice(0, 5).join("\n")}\n`);
    expect(suspected.filter((line) => !line.includes("Suspect "))).toEqual([]);
    expect(await laptop.serf("reachability")).toContain("Successfully contacted all live nodes");
  });

  test("all members of a destroyed stack are left, even for the one agent that remains", async () => {
    for (const { project } of [a, b]) await project.succeed("stop", "--yes");
    await expect
      .poll(async () => census(await laptop.members()), { timeout: 10_000 })
      .toEqual({
        [`${a.address} left`]: perSide,
        [`${b.address} left`]: perSide,
        [`${laptop.address} alive`]: 1,
      });
  });
});
