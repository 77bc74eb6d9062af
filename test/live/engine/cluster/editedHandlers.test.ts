import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { readConfigVolume } from "../../../../lib/cluster/containers/configVolume.ts";
import { checkHandlers } from "../../../../lib/cluster/imageChecks/handlerCheck.ts";
import { workloadCheckInputs } from "../../../../lib/cluster/imageChecks/inputs.ts";
import { sealedGeneration } from "../../../../lib/serf/keyring.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { temporaryFolder } from "../../support/stack.ts";
import { ClusterBed } from "./bed.ts";

// The scripts of handlerFolder change below a plain agent, a workload of another user, the host agent and a guest.

// The setting takes only a path in the project.
const handlerFolder = mkdtempSync("node_modules/.edited-handlers-");
const sources = temporaryFolder();
const bed = new ClusterBed(
  "e2e-edited",
  {
    subnet: "10.231.207.0/24",
    gossipPort: 19_271,
    rpcPort: 19_272,
    hostAgentPort: 19_273,
    hostAgentIn: "container",
    guests: ["guest-*"],
  },
  { isUp: false },
);
const [seed, web, host, guest] = [
  bed.names.seed,
  bed.named("web-1"),
  bed.names.host,
  "guest-e2e-edited",
];
const image = "serf-e2e-edited-base";
const members = [seed, web, host];
const wait = { timeout: 60_000, interval: 300 };

function write(files: Record<string, string>, folder = handlerFolder): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text, { mode: 0o700 });
  }
}

const shell = async (member: string, script: string) =>
  (await docker(["exec", member, "sh", "-c", script])).trim();
const run = (member: string, script: string) =>
  shell(member, `cd /etc/serf/handlers; { ${script}; } 2>&1 || true`);
const send = (...event: string[]) =>
  docker(["exec", seed, "serf", "event", "-coalesce=false", ...event]);
const ids = () => docker(["inspect", "--format={{.Id}} {{.State.StartedAt}}", ...members]);
const volume = () => readConfigVolume(bed.engine, seed);
const editions = async () => [...(await volume()).keys()].filter((name) => name.includes("/"));

/** The handler notes the edition of its own file, and of two helpers after as many seconds as its payload says. */
function writeEdition(edition: number): void {
  write({
    note: `#!/bin/sh
      touch /tmp/began-$SERF_USER_EVENT; sleep $(cat)
      echo $SERF_USER_EVENT ${edition} $(/etc/serf/handlers/helper) $("$(dirname "$0")/lib/helper") >> /tmp/notes`,
    helper: `#!/bin/sh\r\necho ${edition}\r\n`,
    "lib/helper": `#!/bin/sh\necho ${edition}`,
  });
}

let initialIds: string;

beforeAll(async () => {
  const says = (text: string) => `#!/bin/sh\necho ${text}\n`;
  const ofImage = ["a", "b", "c", "lib/image"].map(
    (name) => [`own/${name}`, says("image")] as const,
  );
  const Dockerfile = `FROM ${await busyboxImage()}\nCOPY own /etc/serf/handlers\nRUN chmod -R 755 /etc/serf/handlers && mkdir -p /tmp && chmod 1777 /tmp`;
  write({ ...Object.fromEntries(ofImage), Dockerfile, uploaded: says("files") }, sources);
  await docker(["build", "--tag", image, sources], 120_000);
  const uploaded = join(sources, "uploaded");
  const files = { "/etc/serf/handlers/a": uploaded, "/etc/serf/handlers/more/a": uploaded };
  const workload = { image, command: "sleep 9999", user: "99", minUptime: 0, files };
  await bed.up({ groups: { web: { count: 1, workload } } });
  await docker(["exec", seed, "serf", "tags", "-set", "own=kept"]);
  initialIds = await ids();
  return () => docker(["rmi", image]);
});

afterAll(async () => {
  rmSync(handlerFolder, { recursive: true });
  await docker(["rm", "--force", guest]);
});

test("the first handlerFolder reaches running members, below `files` and above the image", async () => {
  const says = "#!/bin/sh\necho folder";
  writeEdition(0);
  write({
    a: says,
    b: says,
    "more/a": says,
    "more/b": says,
    ignored: says,
    ".dockerignore": "ignored",
  });
  symlinkSync("b", join(handlerFolder, "link"));
  const handlers = { note: { on: "user", timeout: 120 } };
  await bed.configure({ handlerFolder, handlers });

  const inWeb = () =>
    run(web, "echo $(./a; ./b; ./c; ./link; more/a; more/b; lib/image; lib/helper)");
  await expect.poll(inWeb, wait).toBe("files folder image folder files folder image 0");
  for (const member of [seed, host])
    await expect
      .poll(() => run(member, "echo $(./a; more/a; ./helper)"), wait)
      .toBe("folder folder 0");
  expect(await run(seed, "ls ignored load")).toMatch(/ignored: No such file.*\nload$/);
});

test("what people keep in the folder works on the members", async () => {
  const shared = temporaryFolder();
  write({ "bin/say": "#!/bin/sh\necho linked", "say.sh": "WORD=sourced\r\n" }, shared);
  symlinkSync(
    relative(realpathSync(handlerFolder), join(shared, "bin/say")),
    join(handlerFolder, "out"),
  );
  symlinkSync(relative(realpathSync(handlerFolder), shared), join(handlerFolder, "shared"));
  symlinkSync("me@laptop.1234", join(handlerFolder, ".#note"));
  write({ "note~": "", empty: "", "node_modules/tool/cli": "#!/bin/sh\necho tool" });
  mkdirSync(join(handlerFolder, "node_modules/.bin"));
  symlinkSync("../tool/cli", join(handlerFolder, "node_modules/.bin/tool"));
  const fromWindows = Buffer.from("\ufeff#!/bin/sh\r\necho wide\r\n", "utf16le");
  writeFileSync(join(handlerFolder, "my größe"), fromWindows, { mode: 0o600 });
  await bed.configure({});
  const script = `. shared/say.sh; echo $(./out; shared/bin/say; "./my größe"; node_modules/.bin/tool; cat empty; ls -A | grep note) $WORD.`;
  for (const member of members)
    await expect
      .poll(() => run(member, script), wait)
      .toBe("linked linked wide tool note sourced.");
  const written = (await volume()).get("seed.edition");
  write({ ".note.swp": "an edit" });
  await bed.configure({});
  expect((await volume()).get("seed.edition")).toBe(written);
  for (const name of ["out", "shared"]) rmSync(join(handlerFolder, name));
});

test("a removed script uncovers the image's", async () => {
  rmSync(join(handlerFolder, "link"));
  rmSync(join(handlerFolder, "b"));
  await bed.configure({});
  await expect.poll(() => run(web, "./b"), wait).toBe("image");
  await expect.poll(() => run(seed, "ls"), wait).not.toMatch(/^b$/m);
});

test("events during edits each run once, in one whole edition, also in a guest", async () => {
  const { agents } = await bed.configure({});
  const volume = `--volume=${bed.names.volumes.config}:/etc/serf/config:ro`;
  const command = [agents.seed.container.image, "seed.json", `-node=${guest}`, "-tag=role=monitor"];
  await docker([
    "run",
    "--detach",
    "--name",
    guest,
    "--network",
    bed.names.network,
    volume,
    ...command,
  ]);
  await expect.poll(() => shell(guest, "serf members -status=alive"), wait).toContain(web);

  const sending = { count: 0, isDone: false };
  const sender = (async () => {
    while (!sending.isDone) {
      await send(String(++sending.count), "0.3");
      await new Promise((resolve) => setTimeout(resolve, 200));
    }
  })();
  for (const edition of [1, 2, 3, 4]) {
    writeEdition(edition);
    await bed.configure({});
  }
  sending.isDone = true;
  await sender;
  await send(String(++sending.count), "0");

  const numbers = Array.from({ length: sending.count }, (_, index) => index + 1);
  for (const member of [...members, guest]) {
    const notes = async () => (await run(member, "cat /tmp/notes")).split("\n");
    const handled = async () => (await notes()).map((note) => parseInt(note)).sort((a, b) => a - b);
    await expect.poll(handled, { ...wait, message: member }).toEqual(numbers);
    expect((await notes()).filter((note) => !/^\d+ (\d) \1 \1$/.test(note))).toEqual([]);
    expect(await notes()).toContain(`${sending.count} 4 4 4`);
  }
  expect((await editions()).length).toBeLessThanOrEqual(3);
});

test("a slow handler keeps its edition through several edits, and the edition is removed afterwards", async () => {
  await send("slow", "100");
  for (const member of [...members, guest])
    await expect.poll(() => run(member, "ls /tmp"), wait).toContain("began-slow");
  for (const edition of [5, 6, 7]) {
    writeEdition(edition);
    await bed.configure({});
  }
  for (const member of [...members, guest]) {
    await shell(member, "kill $(ps | awk '/[s]leep 100$/ { print $1 }')");
    await expect.poll(() => run(member, "tail -1 /tmp/notes"), wait).toBe("slow 4 4 4");
  }
  await expect.poll(() => run(web, "./helper"), wait).toBe("7");
  await bed.configure({});
  expect(await editions()).toHaveLength(1);
});

test("a changed copy breaks the seal, and is replaced", async () => {
  expect(sealedGeneration(await volume())).toBe("1");
  const mount = `--volume=${bed.names.volumes.config}:/config`;
  await docker([
    "run",
    "--rm",
    mount,
    image,
    "sh",
    "-c",
    `echo echo changed >> /config/${(await editions())[0]!}/helper`,
  ]);
  expect(await run(seed, "./helper")).toBe("7\nchanged");
  expect(sealedGeneration((await bed.observe()).files!)).toBeUndefined();

  await bed.configure({});
  expect(sealedGeneration((await bed.observe()).files!)).toBe("1");
  for (const member of members) await expect.poll(() => run(member, "./helper"), wait).toBe("7");
});

test("the check sees the scripts as the member would", async () => {
  const { agents } = await bed.configure({});
  const { image, workload } = agents.joiners[0]!.container;
  const check = async (edition: typeof agents.seedConfig.edition) => {
    const { trial } = workloadCheckInputs("web", workload!);
    const handlers = { a: "handlers.a", note: "handlers.note" };
    await checkHandlers(bed.engine, {
      ...trial,
      image,
      edition,
      handlers,
      subject: "web",
      labels: bed.labels,
    });
  };
  write({ a: "#!/usr/bin/ruby\n", note: "#!/usr/bin/perl6\n" });
  await expect(check(agents.seedConfig.edition)).rejects.toThrow(
    "have changed since this deployment was planned",
  );
  await expect(check(bed.plan().agents.seedConfig.edition)).rejects.toThrow(
    /changed:\n {2}- handlers.note needs \/usr\/bin\/perl6, which the image does not have\nFix/,
  );
});

test("without handlerFolder the scripts are gone, and no member has restarted or lost its tags", async () => {
  await bed.configure({ handlerFolder: "", handlers: {} });
  await expect.poll(() => run(seed, "echo $(ls)"), wait).toBe("hosts load prune");
  expect(await run(web, "echo $(./a; ./b; lib/image)")).toBe("files image image");
  expect(await ids()).toBe(initialIds);
  expect(await shell(web, `serf members -name=${seed}`)).toContain("own=kept");
  for (const member of members)
    expect(await docker(["logs", member])).not.toContain("was not updated");
});
