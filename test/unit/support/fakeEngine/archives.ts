/** The files of a fake container. It has those of its image, and those in its volumes. */
import { basename, join, relative } from "node:path/posix";
import { buffer, text } from "node:stream/consumers";
import { extract, pack } from "tar-stream";
import type { FakeContainer, FakeEngine } from "../fakeEngine.ts";

/** @returns undefined unless the path is a file of the image, or a volume's mount point. */
export function readArchive(
  engine: FakeEngine,
  { image, volumes }: FakeContainer,
  path: string,
): Promise<Buffer> | undefined {
  const volume = volumes[path];
  const file = engine.images.find(({ id }) => id === image)?.files?.[path];
  if (volume === undefined && file === undefined) return undefined;
  const archive = pack();
  if (file !== undefined) archive.entry({ name: basename(path) }, file);
  for (const [name, { content, mode }] of volume === undefined
    ? []
    : engine.addVolume(volume).files) {
    archive.entry({ name: join(basename(path), name), mode: mode ?? 0o644 }, content);
  }
  archive.finalize();
  return buffer(archive);
}

/** @returns undefined unless the path is a file of the image. */
export function statHeaders(
  engine: FakeEngine,
  container: FakeContainer,
  path: string,
): Record<string, string> | undefined {
  const image = engine.images.find(({ id }) => id === container.image);
  const file = image?.files?.[path];
  if (file === undefined) return undefined;
  const stat = { size: file.length, mode: 0o755, linkTarget: "", ...image?.stats?.[path] };
  return { "x-docker-container-path-stat": Buffer.from(JSON.stringify(stat)).toString("base64") };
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
