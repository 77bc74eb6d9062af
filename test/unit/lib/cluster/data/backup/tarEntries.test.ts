import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { extract, pack } from "tar-stream";
import { expect, test } from "vitest";
import { editEntries } from "../../../../../../lib/cluster/data/backup/tarEntries.ts";
import { randomNumbers } from "../../../../../support/random.ts";

interface File {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
  readonly content: string;
}

/** The largest ID that a header has in octal. */
const maxOctalId = 0o777_777;

async function archiveOf(files: readonly File[], pax: object = {}): Promise<Buffer> {
  const archive = pack();
  for (const { name, uid, gid, content } of files) {
    const records = { ...pax, ...(uid > maxOctalId && { uid }), ...(gid > maxOctalId && { gid }) };
    archive.entry(
      { name, uid, gid, ...(Object.keys(records).length > 0 && { pax: records }) },
      content,
    );
  }
  archive.finalize();
  return await buffer(archive);
}

async function filesIn(archive: Buffer): Promise<File[]> {
  const entries = extract();
  entries.end(archive);
  const files: File[] = [];
  for await (const entry of entries) {
    const { name, uid, gid, pax } = entry.header as typeof entry.header & {
      pax: { uid?: string; gid?: string } | null;
    };
    const content = (await buffer(entry)).toString();
    files.push({ name, uid: Number(pax?.uid ?? uid), gid: Number(pax?.gid ?? gid), content });
  }
  return files;
}

const edited = (chunks: readonly Buffer[], edit: Parameters<typeof editEntries>[1]) =>
  buffer(editEntries(Readable.from(chunks), edit));

test.each([1, 2, 3])(
  "entries are dropped or get their new owner, however the stream is cut (seed %i)",
  async (seed) => {
    const random = randomNumbers(seed);
    const pick = <T>(...items: T[]) => items[Math.floor(random() * items.length)]!;
    for (let round = 0; round < 20; round++) {
      const files = Array.from({ length: 8 }, (_, index) => ({
        name: `${pick("keep", "drop")}/${pick("", "größe/", "folder/".repeat(20), "x".repeat(300))}${index}`,
        uid: pick(100_000, 100_070, 2_100_000, 4_000_000_000),
        gid: pick(100_000, 2_150_000),
        content: "\0a".repeat(pick(0, 1, 256, 700)),
      }));
      const archive = await archiveOf(files);
      const size = pick(7, 512, 1000, archive.length);
      const chunks = Array.from({ length: Math.ceil(archive.length / size) }, (_, at) =>
        archive.subarray(at * size, (at + 1) * size),
      );
      const shifted = ({ uid, gid }: Pick<File, "uid" | "gid">) => ({
        uid: uid - 100_000,
        gid: gid - 100_000,
      });
      const result = await edited(chunks, (entry) =>
        entry.path.startsWith("keep/") ? shifted(entry) : undefined,
      );
      expect(await filesIn(result)).toEqual(
        files
          .filter(({ name }) => name.startsWith("keep/"))
          .map((file) => ({ ...file, ...shifted(file) })),
      );
    }
  },
);

test("a record that is not UTF-8 stays as it is", async () => {
  const archive = await archiveOf([{ name: "ping", uid: 3_000_000, gid: 0, content: "" }], {
    "SCHILY.xattr.security.capability": "????",
  });
  const value = Buffer.from([0xff, 0x00, 0x0a, 0x80]);
  value.copy(archive, archive.indexOf("????"));
  expect((await edited([archive], () => ({ uid: 1, gid: 1 }))).includes(value)).toBe(true);
});

test("an archive that is cut is an error", async () => {
  const archive = await archiveOf([{ name: "rows", uid: 0, gid: 0, content: "x".repeat(2000) }]);
  for (const length of [100, 512, 1500, 2560]) {
    await expect(edited([archive.subarray(0, length)], (entry) => entry)).rejects.toThrow(
      "ends early",
    );
  }
});
