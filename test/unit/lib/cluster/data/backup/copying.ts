/** A fake engine whose volumes `docker cp` can read and write. Import this before the code that copies. */
import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { PassThrough, Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { pack } from "tar-stream";
import { afterEach, vi } from "vitest";
import { type Manifest, manifestFile } from "../../../../../../lib/cluster/data/backup/archive.ts";
import type { AttributeReport } from "../../../../../../lib/cluster/data/backup/attributes.ts";
import type { Resume } from "../../../../../../lib/cluster/data/backup/pause.ts";
import type * as transfer from "../../../../../../lib/cluster/data/backup/transfer.ts";
import { filesOfArchive } from "../../../../../../lib/docker/archive.ts";
import type { Engine } from "../../../../../../lib/docker/engine.ts";
import type { FoundLabels } from "../../../../../../lib/docker/found.ts";
import { FakeEngine } from "../../../../support/fakeEngine.ts";
import { writeArchive } from "../../../../support/fakeEngine/archives.ts";
import { temporaryFolder } from "../../../../support/temporaryFolder.ts";

vi.mock(import("../../../../../../lib/cluster/data/backup/transfer.ts"), async (original) => {
  const copy: typeof transfer.copy = (engine, ends, work) => {
    if (!(engine instanceof CopyingEngine)) throw new Error("Only a CopyingEngine can copy.");
    return engine.copy(ends, work);
  };
  return { ...(await original()), copy };
});

vi.mock(import("../../../../../../lib/cluster/data/backup/pause.ts"), () => ({
  pauseProcesses: (engine: Engine, _claim: unknown, _image: string, id: string) => {
    if (!(engine instanceof CopyingEngine)) throw new Error("Only a CopyingEngine can pause.");
    return Promise.resolve(engine.pause(id));
  },
}));

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

type Files = Readonly<Record<string, string>>;

interface CreateRequest {
  readonly Cmd?: readonly string[];
  readonly Labels: FoundLabels;
  readonly HostConfig: {
    readonly Mounts: readonly {
      Source: string;
      Target: string;
      VolumeOptions?: { Labels?: FoundLabels };
    }[];
  };
}

const none = { count: 0, first: "" };

export class CopyingEngine extends FakeEngine {
  /** Runs when the bytes of a copy have been transferred. An error fails the copy. */
  duringCopy: (direction: "in" | "out") => void = () => undefined;
  /** What the program that copies attributes reports, if it runs. */
  report: Partial<AttributeReport> = {};
  /** What was printed, on either stream. */
  readonly printed: string[] = [];
  #manifest = "";

  constructor(name?: string) {
    super(name);
    for (const stream of ["log", "error"] as const)
      vi.spyOn(console, stream).mockImplementation((line: string) => this.printed.push(line));
    useClient("echo empty-image");
    Object.assign(this.answers, {
      "POST /containers/create": ({ body }) => {
        const { HostConfig, Labels: labels, Cmd } = body as CreateRequest;
        for (const { Source, VolumeOptions } of HostConfig.Mounts)
          this.addVolume(Source, VolumeOptions?.Labels);
        const volumes = Object.fromEntries(
          HostConfig.Mounts.map(({ Source, Target }) => [Target, Source]),
        );
        // The journal's containers have no command.
        const name = Cmd === undefined ? randomUUID() : "copier";
        return { Id: this.addContainer(name, { labels, volumes, state: "created" }).id };
      },
      "PUT /containers/copier/archive": async ({ body }) => {
        this.#manifest = String((await filesOfArchive(body as Buffer))[0]!.content);
      },
      "POST /containers/copier/wait": () => ({ StatusCode: 0 }),
      "GET /containers/copier/archive": () => {
        const empty = { copied: none, failed: none, sparse: none, uidMap: "", gidMap: "" };
        return tarOf({ "report.json": JSON.stringify({ ...empty, ...this.report }) });
      },
    } satisfies FakeEngine["answers"]);
  }

  /** A real engine would go on reporting the container as running. */
  pause(id: string): Resume {
    const container = this.containers.find((found) => found.id === id)!;
    container.state = "paused";
    return () => {
      const hasLasted = container.state === "paused" && this.containers.includes(container);
      if (hasLasted) container.state = "running";
      return Promise.resolve(hasLasted);
    };
  }

  fill(volume: string, files: Files, labels?: FoundLabels): void {
    const added = this.addVolume(volume, labels);
    for (const [path, content] of Object.entries(files)) added.files.set(path, { content });
  }

  /** The files of each volume. */
  get data(): Record<string, Files> {
    return Object.fromEntries(
      this.volumes.map(({ name, files }) => [
        name,
        Object.fromEntries([...files].map(([path, { content }]) => [path, content])),
      ]),
    );
  }

  async copy<T>(
    [from]: readonly [string, string],
    work: Parameters<typeof transfer.copy<T>>[2],
  ): Promise<T> {
    const copier = this.containers.find(({ id }) => id === "copier")!;
    const stdin = new PassThrough();
    if (from === "-") {
      const [result, archive] = await Promise.all([
        work({ stdin, stdout: Readable.from([]) }),
        buffer(stdin),
      ]);
      await writeArchive(this, copier, "/", archive);
      this.duringCopy("in");
      return result;
    }
    // As in Docker, the entries begin with the name of the copied folder.
    const isWhole = from === "copier:/backup";
    const entries = Object.entries(copier.volumes).flatMap(([target, volume]) => {
      const folder = isWhole ? target.slice(1) : target.split("/").at(-1)!;
      return Object.entries({ "": "", ...this.data[volume] }).map(
        ([path, content]) => [`${folder}/${path}`, content] as const,
      );
    });
    const files = {
      ...(isWhole && { [manifestFile]: this.#manifest }),
      ...Object.fromEntries(entries),
    };
    const result = await work({ stdin, stdout: Readable.from([await tarOf(files)]) });
    this.duringCopy("out");
    return result;
  }
}

/** Makes a shell script the docker client of the current test. */
function useClient(script: string): void {
  const folder = temporaryFolder();
  writeFileSync(join(folder, "docker"), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  vi.stubEnv("PATH", [folder, process.env["PATH"]].join(delimiter));
}

function tarOf(files: Files): Promise<Buffer> {
  const archive = pack();
  for (const [name, content] of Object.entries(files)) {
    if (name.endsWith("/")) archive.entry({ name, type: "directory" });
    else archive.entry({ name }, content);
  }
  archive.finalize();
  return buffer(archive);
}

/**
 * Writes a backup, and returns its path.
 *
 * @param files by their paths, which begin with the name of a volume in the backup.
 */
export async function backupFile(manifest: Manifest, files: Files): Promise<string> {
  const entries = Object.entries(files).map(
    ([path, content]) => [`backup/volumes/${path}`, content] as const,
  );
  const all = { [manifestFile]: JSON.stringify(manifest), ...Object.fromEntries(entries) };
  const file = join(temporaryFolder(), "db.tar.gz");
  writeFileSync(file, gzipSync(await tarOf(all)));
  return file;
}
