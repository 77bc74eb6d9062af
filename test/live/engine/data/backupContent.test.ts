import { randomUUID } from "node:crypto";
import { chmodSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { pack } from "tar-stream";
import { afterAll, afterEach, beforeAll, beforeEach, expect, test, vi } from "vitest";
import { verifyArchive } from "../../../../lib/cluster/data/backup/archive.ts";
import type { ProvideImage } from "../../../../lib/cluster/data/backup/attributes.ts";
import { writeBackup } from "../../../../lib/cluster/data/backup/backup.ts";
import { restoreBackup } from "../../../../lib/cluster/data/backup/restore.ts";
import { withVolumes } from "../../../../lib/cluster/data/backup/transfer.ts";
import { putArchive } from "../../../../lib/docker/archive.ts";
import { clientEngine, engineAt, environmentFor } from "../../../../lib/docker/engine.ts";
import { listVolumes } from "../../../../lib/docker/inventory.ts";
import { run } from "../../../../lib/system/run.ts";
import { labelsOf } from "../../../../lib/naming/labels.ts";
import { docker } from "../../../support/docker.ts";
import { attributesImage } from "../../support/backups.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { startDockerd } from "../../support/hosts/dockerd.ts";
import { Site, siteFolder, whyHostsUnavailable } from "../../support/hosts/site.ts";
import { temporaryFolder } from "../../support/stack.ts";
import { noClaim } from "../../../support/noClaim.ts";

// A backup holds what an app can observe of its files, or says what it lacks, and can be restored.

const testRun = `content-${randomUUID().slice(0, 8)}`;
const folder = temporaryFolder();
const { signal } = new AbortController();
const volumeOf = (copy: string) => `${testRun}-${copy}-db-1-data`;
const fileOf = (copy: string) => join(folder, `${copy}.tar.gz`);
const noImage = () => Promise.reject(new Error("no registry"));

let [busybox, image] = ["", ""];
let notes: string[];
/** The engine that the helpers below use. */
let engine = clientEngine();

const client = (...args: string[]) => docker(args, 120_000, environmentFor(engine));

const inVolume = (copy: string, script: string, user = "0") =>
  client(
    "run",
    "--rm",
    "--network=none",
    `--user=${user}`,
    `--volume=${volumeOf(copy)}:/data`,
    busybox,
    "sh",
    "-c",
    `cd /data; ${script}`,
  );

async function backUp(
  copy: string,
  provideImage: ProvideImage = () => Promise.resolve(image),
  as = copy,
) {
  const volumes = [{ name: volumeOf(copy), labels: {}, engine }];
  await writeBackup(
    { group: "db", prefix: `${testRun}-${copy}`, volumes, provideImage, claim: noClaim },
    fileOf(as),
    signal,
  );
}

async function restore(
  from: string,
  to: string,
  provideImage: ProvideImage = () => Promise.resolve(image),
) {
  const target = {
    prefix: `${testRun}-${to}`,
    labels: labelsOf("serf", testRun),
    provideImage,
    claim: noClaim,
  };
  const [manifest] = await verifyArchive(fileOf(from));
  await restoreBackup(fileOf(from), [{ engine, manifest }], target, signal);
}

/** The ACL `user::rw-,user:UID:rw-,group::r--,mask::rw-,other::---` as Linux stores it. */
function aclFor(uid: number): Buffer {
  const none = 0xffff_ffff;
  const entries = [
    [0x01, 6, none],
    [0x02, 6, uid],
    [0x04, 4, none],
    [0x10, 6, none],
    [0x20, 0, none],
  ] as const;
  const acl = Buffer.alloc(4 + 8 * entries.length);
  acl.writeUInt32LE(2);
  for (const [index, [tag, permissions, id]] of entries.entries()) {
    acl.writeUInt16LE(tag, 4 + 8 * index);
    acl.writeUInt16LE(permissions, 6 + 8 * index);
    acl.writeUInt32LE(id, 8 + 8 * index);
  }
  return acl;
}

/**
 * Fills a volume. Busybox cannot set attributes, but the engine sets those in an archive.
 *
 * @param rootId the host's ID of root in a container.
 */
async function fill(copy: string, rootId = 0): Promise<void> {
  await inVolume(
    copy,
    `mkdir inbox; echo old > inbox/old; chmod 660 inbox/old; echo x > "$(printf 'caf\\351')"; ln inbox/old hard; mkfifo pipe
    ln -s ../../../../etc/passwd out; truncate -s 64M sparse; chown 70:71 . inbox/old`,
  );
  const acl = aclFor(rootId + 1001);
  const placeholder = "?".repeat(acl.length);
  const archive = pack();
  const access = {
    "SCHILY.xattr.system.posix_acl_access": placeholder,
    "SCHILY.xattr.user.origin": "import",
  };
  const inherited = { "SCHILY.xattr.system.posix_acl_default": placeholder };
  const file = { name: "report", uid: 70, gid: 71, mode: 0o660, pax: access };
  const inbox = { name: "inbox", type: "directory" as const, pax: inherited };
  archive.entry(file, "figures");
  archive.entry(inbox);
  archive.finalize();
  const bytes = await buffer(archive);
  while (bytes.includes(placeholder)) acl.copy(bytes, bytes.indexOf(placeholder));
  await withVolumes(engine, noClaim, new Map([["data", volumeOf(copy)]]), (container) =>
    putArchive(engine, container, "/backup/volumes/data", bytes),
  );
}

/** What the owner's group and the user in the ACL may do, and what root sees. */
async function observe(copy: string) {
  const access = `for file in report inbox/old; do (: < $file) && echo read $file; (: >> $file) && echo write $file; done; true`;
  return {
    group: await inVolume(copy, access, "1002:71"),
    named: await inVolume(copy, access, "1001:1001"),
    listing: await inVolume(
      copy,
      "find . | sort | xargs stat -c '%N %F %a %u:%g %h' | od -c; md5sum sparse report",
    ),
  };
}

async function attributesIn(copy: string): Promise<string[]> {
  const lines = await run("tar", ["-xzOf", fileOf(copy), "backup/attributes.json"], {
    timeout: 60_000,
  });
  return lines.trim().split("\n").sort();
}

let original: Awaited<ReturnType<typeof observe>>;

beforeAll(async () => {
  [busybox, image] = [await busyboxImage(), await attributesImage()];
  await fill("first");
  original = await observe("first");
});

beforeEach(() => {
  notes = [];
  vi.spyOn(console, "error").mockImplementation((note: string) => notes.push(note));
});

afterEach(() => vi.restoreAllMocks());

afterAll(async () => {
  const names = (await listVolumes(engine))
    .map(({ name }) => name)
    .filter((name) => name.startsWith(testRun));
  await client("volume", "rm", ...names);
});

test("ACLs and user attributes are restored, and holes are announced", async () => {
  expect(original.group).toBe("read report\nread inbox/old\nwrite inbox/old\n");
  expect(original.named).toBe("read report\nwrite report\n");
  await backUp("first");
  expect(notes).toEqual([expect.stringMatching(/64 MB .* db-1-data\/sparse/)]);
  await restore("first", "second");
  expect(await observe("second")).toEqual(original);
  await backUp("second");
  const attributes = await attributesIn("second");
  expect(attributes).toEqual(await attributesIn("first"));
  expect(attributes).toHaveLength(3);
  expect(attributes.join()).toContain(Buffer.from("import").toString("base64"));
});

test("of a backup of several engines, each part gets its own ACLs", async () => {
  const copies = ["first", "last"];
  await fill("last");
  // With this prefix the volumes have different names in the backup. One engine plays two.
  const volumes = copies.map((name) => ({
    name: volumeOf(name),
    labels: {},
    engine: { ...engine, name },
  }));
  const provideImage = () => Promise.resolve(image);
  const file = fileOf("spread");
  await writeBackup(
    { group: "db", prefix: testRun, volumes, provideImage, claim: noClaim },
    file,
    signal,
  );
  const parts = (await verifyArchive(file)).map((manifest) => ({ engine, manifest }));
  const target = {
    prefix: `${testRun}-spread`,
    labels: labelsOf("serf", testRun),
    provideImage,
    claim: noClaim,
  };
  await restoreBackup(file, parts, target, signal);
  for (const copy of copies) expect(await observe(`spread-${copy}`)).toEqual(original);
  expect(notes.join()).not.toContain("refused");
});

test("where the ACLs cannot be set, nothing is restored", async () => {
  await expect(restore("first", "refused", noImage)).rejects.toThrow("no registry");
  expect((await listVolumes(engine)).map(({ name }) => name)).not.toContain(volumeOf("refused"));
});

test("where they cannot be read, the backup and the restore both say so", async () => {
  await backUp("first", noImage, "bare");
  expect(notes.splice(0).join()).toMatch(/no registry.*no ACLs/);
  await restore("bare", "bare", noImage);
  expect(notes.join()).toMatch(/no ACLs.*more than before/);
  const { listing, group } = await observe("bare");
  expect(listing).toBe(original.listing);
  expect(group).toContain("write report");
});

describeUnless(whyHostsUnavailable(), "an engine with userns-remap", () => {
  const network = { name: "serf-remap", prefix: "10.213.91" };
  const home = siteFolder(network);
  const socket = `unix://${home}/docker.sock`;
  const remapped = async <T>(work: () => Promise<T>) => {
    engine = engineAt({ host: socket }, "The engine with userns-remap");
    try {
      return await work();
    } finally {
      engine = clientEngine();
    }
  };
  const rootId = 3_000_000;
  let site: Site;

  beforeAll(async () => {
    site = await Site.open(network);
    const host = await site.host(network.name, 2);
    // The remapped root has to reach the engine's files.
    chmodSync(home, 0o711);
    writeFileSync(join(home, "ids"), `daemon:${rootId}:65536\n`);
    for (const file of ["/etc/subuid", "/etc/subgid"])
      await host.run("mount", ["--bind", join(home, "ids"), file]);
    const config = { hosts: [socket], "userns-remap": "daemon" };
    await startDockerd(host, join(home, "docker"), config, () => remapped(() => client("version")));
    // An image that was pulled by its digest is saved without a name.
    busybox = (await client("image", "inspect", "--format={{.Id}}", busybox)).trim();
    await client("save", `--output=${join(folder, "images.tar")}`, busybox, image);
    await remapped(() => client("load", `--input=${join(folder, "images.tar")}`));
    await remapped(() => fill("remapped", rootId));
  });

  afterAll(() => site.close());

  test("its backup is restored there, and on an ordinary engine", async () => {
    await remapped(async () => {
      expect(await observe("remapped")).toEqual(original);
      await backUp("remapped");
      await restore("remapped", "again");
      expect(await observe("again")).toEqual(original);
    });
    await restore("remapped", "ordinary");
    expect(await observe("ordinary")).toEqual(original);
  });

  test("it restores the backup of an ordinary engine", async () => {
    await remapped(async () => {
      await restore("first", "moved");
      expect(await observe("moved")).toEqual(original);
    });
  });

  test("a backup that does not state its user namespace, like those of earlier versions, is restored too", async () => {
    await remapped(async () => {
      await backUp("remapped", noImage, "unstated");
      await restore("unstated", "unstated");
      expect((await observe("unstated")).listing).toBe(original.listing);
    });
  });

  test("a file whose ACL it refuses is left to its owner", async () => {
    // The user in the ACL has no ID on that engine.
    await fill("wide", 70_000);
    await backUp("wide");
    await remapped(async () => {
      await restore("wide", "narrow");
      expect(notes.join()).toMatch(/refused ACLs.* db-1-data\/inbox and 1 other file/);
      expect(await inVolume("narrow", "stat -c %a report")).toBe("600\n");
    });
  });

  test("a file of a host's user does not keep a backup from being restored", async () => {
    await remapped(async () => {
      const path = (
        await client("volume", "inspect", "--format={{.Mountpoint}}", volumeOf("remapped"))
      ).trim();
      await run("chown", [`0:${rootId + 70_000}`, join(path, "sparse")]);
      await backUp("remapped", undefined, "host");
      await restore("host", "host");
      expect(notes.join()).toMatch(/db-1-data\/sparse .* 65534/);
      expect(await inVolume("host", "stat -c %u:%g sparse")).toBe("65534:65534\n");
    });
  });
});
