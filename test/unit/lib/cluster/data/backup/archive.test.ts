import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { pack } from "tar-stream";
import { expect, test } from "vitest";
import { verifyArchive } from "../../../../../../lib/cluster/data/backup/archive.ts";
import { randomNumbers } from "../../../../../support/random.ts";
import { temporaryFolder } from "../../../../support/temporaryFolder.ts";

const manifest = { format: 1, group: "db", volumes: [{ name: "db-1-data", path: "/data" }] };

async function archiveOf(content: object, path = "backup/volumes/db-1-data/rows"): Promise<Buffer> {
  const archive = pack();
  archive.entry({ name: "backup/manifest.json" }, JSON.stringify(content));
  archive.entry({ name: path }, randomBytes(3000));
  archive.finalize();
  return gzipSync(await buffer(archive));
}

function verify(bytes: Buffer, file = join(temporaryFolder(), "db.tar.gz")) {
  writeFileSync(file, bytes);
  return verifyArchive(file);
}

test("a complete archive gives its manifest", async () => {
  expect(await verify(await archiveOf(manifest))).toEqual([manifest]);
});

test("an archive that is cut or changed anywhere is refused", async () => {
  const bytes = await archiveOf(manifest);
  const file = join(temporaryFolder(), "db.tar.gz");
  const random = randomNumbers(62);
  // The first 10 bytes are the header of gzip, which has no checksum.
  const offsets = [
    bytes.length - 1,
    ...Array.from({ length: 40 }, () => 10 + Math.floor(random() * (bytes.length - 20))),
  ];
  for (const offset of offsets) {
    const changed = Buffer.from(bytes).fill(~bytes[offset]!, offset, offset + 1);
    for (const damaged of [bytes.subarray(0, offset), changed]) {
      await expect(verify(damaged, file), `at ${offset}`).rejects.toThrow(
        "is not a complete backup",
      );
    }
  }
  await expect(verify(Buffer.alloc(0), file)).rejects.toThrow("is not a complete backup");
});

test.each([
  [{ ...manifest, format: 3 }, undefined],
  [{ ...manifest, volumes: [{ name: "config" }] }, undefined],
  [{ ...manifest, volumes: [{ name: "db-1-../x" }] }, undefined],
  [{ ...manifest, volumes: [{ name: "config", group: "db" }] }, undefined],
  [{ ...manifest, volumes: [{ name: "db-1-data", group: "web" }] }, undefined],
  [{ ...manifest, omissions: "none" }, undefined],
  [{ ...manifest, group: "a\nb", volumes: [{ name: "db-1-data", group: "a\nb" }] }, undefined],
  [{ ...manifest, idMaps: { uid: [[0, 1]], gid: [] } }, undefined],
  [manifest, "backup/volumes/db-1-data/../../../etc/passwd"],
  [manifest, "backup/volumes/web-1-data/rows"],
])("an archive with the manifest %j and the entry %s is refused", async (content, path) => {
  await expect(verify(await archiveOf(content, path))).rejects.toThrow(
    /not a complete backup \((its manifest|it has the entry)/,
  );
});
