/**
 * Drops entries of a tar stream and changes their owners, and leaves every other byte as it is. Unpacking and packing
 * with a library would decode names and capabilities as UTF-8, and so damage them.
 *
 * Source: https://pubs.opengroup.org/onlinepubs/9799919799/utilities/pax.html#tag_20_94_13
 */

export interface FileOwner {
  readonly uid: number;
  readonly gid: number;
}

export interface TarEntry extends FileOwner {
  /** A character for each byte. */
  readonly path: string;
}

const blockSize = 512;

/** The offsets at which the fields of a header begin and end. */
const fields = {
  name: [0, 100],
  uid: [108, 116],
  gid: [116, 124],
  size: [124, 136],
  checksum: [148, 156],
  type: [156, 157],
  magic: [257, 263],
  prefix: [345, 500],
} as const;

/** The types of the entries that extend the next one: with pax records, and with GNU's long name or link target. */
const [paxType, longNameType, longLinkType] = ["x", "L", "K"];

interface Extension {
  readonly header: Buffer;
  readonly content: Buffer;
}

/**
 * @param edit returns the owner of an entry, or undefined to drop the entry.
 * @param isContinued whether to leave out the mark of the archive's end, so that more entries can follow.
 */
export async function* editEntries(
  archive: AsyncIterable<Buffer>,
  edit: (entry: TarEntry) => FileOwner | undefined,
  isContinued = false,
): AsyncGenerator<Buffer> {
  const reader = new ByteReader(archive);
  let extensions: Extension[] = [];
  for (;;) {
    const header = await reader.read(blockSize);
    if (header.every((byte) => byte === 0)) break;
    if ([paxType, longNameType, longLinkType].includes(textIn(header, "type"))) {
      const size = numberIn(header, "size");
      extensions.push({ header, content: (await reader.read(padded(size))).subarray(0, size) });
      continue;
    }
    const { size, ...entry } = describeEntry(header, extensions);
    const owner = edit(entry);
    if (owner !== undefined) {
      yield Buffer.concat([...extensions.flatMap(withoutOwner), withNumbers(header, owner)]);
    }
    for await (const chunk of reader.chunks(padded(size))) if (owner !== undefined) yield chunk;
    extensions = [];
  }
  // The source verifies its checksum only when it is read to the end.
  await reader.drain();
  if (!isContinued) yield Buffer.alloc(2 * blockSize);
}

function describeEntry(header: Buffer, extensions: readonly Extension[]) {
  const contentOf = (type: string) =>
    extensions.find((extension) => textIn(extension.header, "type") === type)?.content;
  const records = paxRecords(contentOf(paxType) ?? Buffer.alloc(0));
  const recordOf = (wanted: string) => records.find(({ key }) => key === wanted)?.value;
  const numberOf = (field: "uid" | "gid" | "size") =>
    Number(recordOf(field) ?? numberIn(header, field));
  // GNU's format has other data in the place of the prefix.
  const prefix = textIn(header, "magic") === "ustar" ? textIn(header, "prefix") : "";
  const shortPath = [prefix, textIn(header, "name")].filter(Boolean).join("/");
  const longPath = contentOf(longNameType)?.toString("latin1").split("\0")[0];
  return {
    path: recordOf("path") ?? longPath ?? shortPath,
    uid: numberOf("uid"),
    gid: numberOf("gid"),
    size: numberOf("size"),
  };
}

/** The blocks of an extension, without the records that would override the owner in the header. */
function withoutOwner({ header, content }: Extension): Buffer[] {
  const kept =
    textIn(header, "type") === paxType
      ? paxRecords(content).flatMap(({ key, bytes }) =>
          ["uid", "gid"].includes(key) ? [] : [bytes],
        )
      : [content];
  const bytes = Buffer.concat(kept);
  if (bytes.length === 0) return [];
  return [
    withNumbers(header, { size: bytes.length }),
    Buffer.concat([bytes], padded(bytes.length)),
  ];
}

/** A record is `LENGTH KEY=VALUE\n`, where the length counts all of it. */
function paxRecords(content: Buffer) {
  const text = content.toString("latin1");
  const records: { key: string; value: string; bytes: Buffer }[] = [];
  for (let start = 0; start < text.length;) {
    const end = start + parseInt(text.slice(start, start + 20));
    const [, key, value] = /^\d+ ([^=]+)=(.*)\n$/s.exec(text.slice(start, end)) ?? [];
    if (key === undefined || end <= start)
      throw new Error("The archive has an invalid pax record.");
    records.push({ key, value: value!, bytes: content.subarray(start, end) });
    start = end;
  }
  return records;
}

function textIn(header: Buffer, field: keyof typeof fields): string {
  return header.toString("latin1", ...fields[field]).split("\0")[0]!;
}

/** A number is octal text, or binary if it is too large for that, which the highest bit marks. */
function numberIn(header: Buffer, field: keyof typeof fields): number {
  const [start, end] = fields[field];
  return header[start] === 0x80
    ? header.readUIntBE(end - 6, 6)
    : parseInt(textIn(header, field), 8) || 0;
}

function withNumbers(
  original: Buffer,
  numbers: Partial<Record<"uid" | "gid" | "size", number>>,
): Buffer {
  const header = Buffer.from(original);
  const write = (field: keyof typeof fields, value: number) => {
    const [start, end] = fields[field];
    const octal = value.toString(8).padStart(end - start - 1, "0");
    header.fill(0, start, end);
    if (octal.length < end - start) header.write(octal, start);
    else header.fill(0x80, start, start + 1).writeUIntBE(value, end - 6, 6);
  };
  for (const field of ["uid", "gid", "size"] as const) {
    if (numbers[field] !== undefined) write(field, numbers[field]);
  }
  header.fill(" ", ...fields.checksum);
  write(
    "checksum",
    header.reduce((sum, byte) => sum + byte, 0),
  );
  return header;
}

function padded(size: number): number {
  return Math.ceil(size / blockSize) * blockSize;
}

/** Reads a stream in pieces of given lengths. */
class ByteReader {
  readonly #source: AsyncIterator<Buffer, unknown>;
  #rest: Buffer = Buffer.alloc(0);

  constructor(source: AsyncIterable<Buffer>) {
    this.#source = source[Symbol.asyncIterator]();
  }

  async *chunks(length: number): AsyncGenerator<Buffer> {
    for (let missing = length; missing > 0;) {
      if (this.#rest.length === 0) {
        const next = await this.#source.next();
        if (next.done === true) throw new Error("The archive ends early.");
        this.#rest = next.value;
      }
      const chunk = this.#rest.subarray(0, missing);
      this.#rest = this.#rest.subarray(chunk.length);
      missing -= chunk.length;
      yield chunk;
    }
  }

  async read(length: number): Promise<Buffer> {
    const chunks: Buffer[] = [];
    for await (const chunk of this.chunks(length)) chunks.push(chunk);
    return Buffer.concat(chunks);
  }

  async drain(): Promise<void> {
    while ((await this.#source.next()).done !== true);
  }
}
