import { beforeAll, expect, test } from "vitest";
import { attributesImage } from "../../support/backups.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { whyHostsUnavailable } from "../../support/hosts/site.ts";
import { fillForKill, killWhileUnpacking } from "../apps/killedRestore.ts";
import { idle } from "../apps/scripted.ts";
import { machines, stack } from "../peers/machines.ts";

// `restore --in-place` of a workload, and of an app whose volume a job shares, on a host that reboots. The tests run in order.

describeUnless(whyHostsUnavailable(), "restores in place", () => {
  const { a } = machines(18, {
    userlandProxy: { a: true },
    moreImages: async () => [await busyboxImage(), await attributesImage()],
  });
  const { project } = a;
  const members = [1, 2].map((index) => `serf-${stack}-store-${index}`);

  const containersOf = async (role: string, ...options: string[]) =>
    (await a.docker("ps", "--quiet", `--filter=label=serf.role=${role}`, ...options))
      .split("\n")
      .filter(Boolean);
  const exec = async (container: string, script: string) =>
    (await a.docker("exec", container, "sh", "-c", script)).trim();

  beforeAll(async () => {
    const program = { image: await busyboxImage(), command: ["sh", "-c", idle], minUptime: 1 };
    const job = { image: program.image, command: "touch /data/report", schedule: "* * * * *" };
    await a.deploy({
      advertise: undefined,
      hostAgent: false,
      joiners: 0,
      groups: {
        store: { count: 2, workload: { ...program, volumes: { data: "/data" } } },
        files: { count: 1, app: { ...program, sharedVolumes: { data: "/data" } } },
        report: { count: 1, app: { ...job, sharedVolumes: { "files/data": "/data" } } },
      },
    });
  }, 1_200_000);

  test("the members of a workload get their own data, and rejoin", async () => {
    for (const member of members) await exec(member, "hostname > /data/rows");
    await project.succeed("backup", "store", "store.tar.gz");
    for (const member of members) await exec(member, "mv /data/rows /data/damaged");
    await project.succeed("restore", "store", "store.tar.gz", "--in-place", "--yes");
    const seen = (await a.members()).filter(({ name }) => members.includes(name));
    expect(seen.map(({ status }) => status)).toEqual(["alive", "alive"]);
    for (const member of members)
      expect(await exec(member, "cat /data/*")).toBe(await exec(member, "hostname"));
    await project.expectNoChange(stack);
  });

  test("after a power failure, neither the app nor the job scheduler runs until the next `up`", async () => {
    const [app] = (await containersOf("app")) as [string];
    await exec(app, fillForKill);
    await project.succeed("backup", "files", "files.tar.gz");
    await exec(app, "rm /data/a-first /data/large; touch /data/newer");
    await killWhileUnpacking(project, ["files", "files.tar.gz"], () =>
      a.shell(`until docker cp ${app}:/data/a-first - > /dev/null 2>&1; do :; done`),
    );
    await a.reboot();
    await expect.poll(() => containersOf("joiner"), { timeout: 60_000 }).toHaveLength(4);
    expect([await containersOf("app"), await containersOf("clock")]).toEqual([[], []]);

    expect(await project.succeed("start")).toContain(
      "files has the data that it had before the restore.",
    );
    expect(await exec(app, "ls -A /data | grep -v report")).toBe("newer");
    expect(await containersOf("clock")).toHaveLength(1);
    await project.expectNoChange(stack);
  }, 600_000);
});
