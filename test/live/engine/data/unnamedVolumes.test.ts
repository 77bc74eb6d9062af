import { afterAll, beforeEach, expect, test } from "vitest";
import { prepareMember } from "../../../../lib/cluster/containers/preparation.ts";
import { migrateAnonymousVolumes } from "../../../../lib/migrations/anonymousData.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { labelsOf } from "../../../../lib/naming/labels.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { removeRemains } from "../../support/project.ts";

// A workload of 0.6.0 has the folders of its image in anonymous volumes.

const stack = "e2e-unnamed";
const labels = labelsOf("serf", stack);
const labelOptions = Object.entries(labels).map((label) => `--label=${label.join("=")}`);
const engine = clientEngine();
const member = `serf-${stack}-db-1`;
const volume = `${member}-data`;

/** Its last line shows that nothing was copied before it had stopped. */
const writer =
  "trap 'sleep 1; echo stopped >> /data/log; exit' TERM; echo started >> /data/log; while :; do sleep 1 & wait $!; done";

async function startMember(...options: string[]): Promise<void> {
  const own = ["serf.role=joiner", "serf.group=db", "serf.workload=db:1"].map(
    (label) => `--label=${label}`,
  );
  const common = [`--name=${member}`, "--hostname=db-1", "--network=none", "--volume=/data"];
  const args = [...labelOptions, ...own, ...common, ...options, await busyboxImage()];
  await docker(["run", "--detach", ...args, "sh", "-c", writer], 60_000);
  await expect.poll(() => inMember("cat /data/log"), { timeout: 30_000 }).toBe("started\n");
}

const inMember = (script: string) => docker(["exec", member, "sh", "-c", script], 60_000);

async function inVolume(script: string): Promise<string> {
  const args = [`--volume=${volume}:/data`, await busyboxImage(), "sh", "-c", script];
  return await docker(["run", "--rm", "--network=none", ...args], 60_000);
}

const stateOf = async () =>
  (await docker(["ps", "--all", `--filter=name=${member}`, "--format={{.State}}"])).trim();

async function prepare(): Promise<void> {
  const image = await busyboxImage();
  const files = { member, spec: "new", image, toolImage: image, group: "db", digests: {} };
  const input = { labels, volumes: [], volumeLabels: {}, displaces: [], generation: "1" };
  await prepareMember(
    engine,
    {
      ...input,
      data: [{ name: volume, labels }],
      files: { ...files, volumes: { "/data": volume } },
    },
    (_, work) => work(),
  );
}

beforeEach(() => removeRemains(stack));

afterAll(() => removeRemains(stack));

test("the preparation copies what the member wrote until it stopped, with owners and links", async () => {
  await startMember();
  const listing = "cd /data; ls -A; stat -c '%n %u %g %a %h' . .own .own/*";
  const before = await inMember(
    `cd /data; mkdir .own; echo a > .own/a; ln .own/a .own/b; ln -s /none .own/c; chown -Rh 999:998 .; chmod 700 .; ${listing}`,
  );
  await prepare();
  expect(await stateOf()).toBe("");
  expect(await inVolume(listing)).toBe(before);
  await inVolume("echo new >> /data/log");
  await prepare();
  expect(await inVolume("cat /data/log")).toBe("started\nstopped\nnew\n");
});

test("a copy is made again if the member has run since, as after an interrupted destroy", async () => {
  await startMember();
  await inMember("touch /data/deleted");
  await migrateAnonymousVolumes(engine, labels);
  expect(await inVolume("ls -A /data; cat /data/log")).toBe("deleted\nlog\nstarted\nstopped\n");
  await docker(["start", member]);
  await expect.poll(() => inMember("grep -c started /data/log"), { timeout: 30_000 }).toBe("2\n");
  await inMember("rm /data/deleted");
  await prepare();
  expect(await inVolume("ls -A /data; grep -c stopped /data/log")).toBe("log\n2\n");
});

test("a volume with other data is not overwritten, and the member keeps running", async () => {
  await startMember();
  await docker(["volume", "create", ...labelOptions, volume]);
  await inVolume("echo other > /data/rows");
  await expect(prepare()).rejects.toThrow("That volume has other data already");
  expect([await stateOf(), await inVolume("cat /data/*")]).toEqual(["running", "other\n"]);
});

test("the member runs again if the copy does not fit", async () => {
  await startMember();
  await inMember("head -c 3000000 /dev/urandom > /data/large");
  const small = ["--opt=type=tmpfs", "--opt=device=tmpfs", "--opt=o=size=1m"];
  await docker(["volume", "create", ...labelOptions, ...small, volume]);
  await expect(prepare()).rejects.toThrow(
    /stays, since its data in \/data could not be copied[^]*space/,
  );
  expect(await inMember("wc -c < /data/large")).toBe("3000000\n");
});

test("a folder that need not last is not copied", async () => {
  await startMember('--label=serf.scratch=["/data"]');
  await migrateAnonymousVolumes(engine, labels);
  expect(await stateOf()).toBe("running");
  expect(await docker(["volume", "ls", "--quiet", `--filter=name=${volume}`])).toBe("");
});
