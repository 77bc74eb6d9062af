/** The files of a fake container. It has only those in its volumes. */
import { basename, join, relative } from "node:path/posix";
import { buffer, text } from "node:stream/consumers";
import { extract, pack } from "tar-stream";
import type { FakeContainer, FakeEngine } from "../fakeEngine.ts";

/** @returns undefined unless the path is a volume's mount point. */
export function readArchive(
  engine: FakeEngine,
  { volumes }: FakeContainer,
  path: string,
): Promise<Buffer> | undefined {
  const volume = volumes[path];
  if (volume === undefined) return undefined;
  const archive = pack();
  for (const [name, { content }] of engine.addVolume(volume).files) {
    archive.entry({ name: join(basename(path), name) }, content);
  }
  archive.finalize();
  return buffer(archive);
}

export async function writeArchive(
  engine: FakeEngine,
  { volumes }: FakeContainer,
  folder: string,
  archive: Buffer,
): Promise<void> {
  const entries = extract();
  entries.end(archive);
  for await (const entry of entries) {
    const { type, name, mode, gid } = entry.header;
    const [path, content] = [join(folder, name), await text(entry)];
    const mount = Object.entries(volumes).find(([point]) => path.startsWith(`${point}/`));
    if (type !== "file" || mount === undefined) continue;
    const [point, volume] = mount;
    engine.addVolume(volume).files.set(relative(point, path), { content, mode, gid });
  }
}
