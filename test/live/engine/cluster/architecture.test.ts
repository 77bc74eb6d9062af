import { createHash } from "node:crypto";
import { buffer } from "node:stream/consumers";
import { pack } from "tar-stream";
import { afterAll, beforeAll, expect, test } from "vitest";
import { findStartErrors } from "../../../../lib/cluster/containers/startCheck.ts";
import type { UploadedFile } from "../../../../lib/cluster/files/uploads.ts";
import { filesOfArchive, getArchive } from "../../../../lib/docker/archive.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { engineArchitecture } from "../../../../lib/docker/images/architecture.ts";
import { listContainers } from "../../../../lib/docker/inventory.ts";
import { withContainer } from "../../../../lib/docker/temporary.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage, busyboxLibraries } from "../../support/baseImages.ts";
import { fieldOf } from "../../support/inspect.ts";
import { ClusterBed } from "./bed.ts";

const engine = clientEngine();
const image = "serf-e2e-architecture:1";
const labels = { "serf.project": "serf", "serf.stack": "e2e-architecture", "serf.state": "test" };

function tarOf(files: Readonly<Record<string, Buffer | string>>): Promise<Buffer> {
  const archive = pack();
  for (const [name, content] of Object.entries(files))
    archive.entry({ name, mode: 0o755 }, content);
  archive.finalize();
  return buffer(archive);
}

/**
 * An image for s390x. The engine can run `/bin/sleep`, as if it had an emulator, but not `/bin/ash`, which is for a
 * processor that no emulator knows.
 */
beforeAll(async () => {
  const [archive, ...libraries] = await withContainer(
    engine,
    { Image: await busyboxImage(), Labels: labels },
    (id) =>
      Promise.all(
        ["/bin/busybox", ...busyboxLibraries].map((path) => getArchive(engine, id, path)),
      ),
  );
  const native = (await filesOfArchive(archive))[0]!.content;
  const foreign = Buffer.from(native);
  // The field e_machine of the ELF header.
  foreign.writeUInt16LE(0xfffe, 18);
  const programs = await tarOf({ "bin/sleep": native, "bin/ash": foreign });
  const layers = Object.fromEntries(
    [programs, ...libraries]
      .filter((layer) => layer !== undefined)
      .map((layer) => [createHash("sha256").update(layer).digest("hex"), layer]),
  );
  const digests = Object.keys(layers);
  const rootfs = { type: "layers", diff_ids: digests.map((digest) => `sha256:${digest}`) };
  const body = await tarOf({
    ...layers,
    "config.json": JSON.stringify({ architecture: "s390x", os: "linux", config: {}, rootfs }),
    "manifest.json": JSON.stringify([
      { Config: "config.json", RepoTags: [image], Layers: digests },
    ]),
  });
  await engine.client.request({
    method: "POST",
    path: "/images/load",
    body,
    onData: () => undefined,
  });
});

afterAll(() => docker(["image", "rm", image]));

const config = { subnet: "172.31.232.0/24", gossipPort: 19_474, joiners: 0, hostAgent: false };
const bed = new ClusterBed("e2e-architecture", config, { isUp: false });

async function errorsOf(program: string, uploads: readonly UploadedFile[] = []) {
  const plain = { user: undefined, environment: {}, files: {}, added: [], mounts: [] };
  const container = { ...plain, setting: "groups.web.app", command: [program], uploads };
  const errors = await findStartErrors(engine, image, container, labels);
  expect(await listContainers(engine, labels)).toEqual([]);
  return errors;
}

test("a program that the engine cannot run is refused with both architectures", async () => {
  const native = await engineArchitecture(engine);
  expect(await errorsOf("ash")).toEqual([
    `groups.web.app runs "ash", but its image is for s390x, and the Docker engine runs on ${native} without an ` +
      `emulator for s390x; use an image for linux/${native}`,
  ]);
});

test("so is a script from files that needs such a program", async () => {
  const script = { path: "/srv/start", content: btoa("#!/bin/ash\n"), isExecutable: true };
  expect(await errorsOf(script.path, [script])).toEqual([expect.stringContaining("is for s390x")]);
});

test("a program that the engine can run passes, whatever its image says", async () => {
  expect(await errorsOf("sleep")).toEqual([]);
});

test("and becomes a workload without a registry", async () => {
  await bed.up({ groups: { web: { count: 1, workload: { image, command: "sleep 600" } } } });
  expect(await fieldOf(bed.named("web-1"), "State.Status")).toBe("running");
});
