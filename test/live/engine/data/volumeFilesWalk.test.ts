import { afterAll, beforeAll, expect, test } from "vitest";
import { digestOf } from "../../../../lib/cluster/files/fileList.ts";
import {
  installStagedFiles,
  restoreReplacedFiles,
  stagedPath,
} from "../../../../lib/apps/volumeFiles.ts";
import { readFile } from "../../../../lib/cluster/files/volumePaths.ts";
import { filesOfArchive, getArchive, putFiles } from "../../../../lib/docker/archive.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { createVolume } from "../../../../lib/docker/requests.ts";
import { withContainer } from "../../../../lib/docker/temporary.ts";
import { appRole, groupLabel, labelsOf, roleLabel } from "../../../../lib/naming/labels.ts";
import { docker } from "../../../support/docker.ts";
import { randomNumbers } from "../../../support/random.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { removeRemains } from "../../support/project.ts";
import { walkSteps } from "../../support/walks.ts";

// The part of a release that changes files, without Pulumi: two groups share a volume, in which an app writes too.

const stack = "e2e-file-walk";
const volume = `serf-${stack}-shared`;
const labels = labelsOf("serf", stack);
const image = await busyboxImage();
const mountPoints = { web: "/data", worker: "/bin" };

type Group = keyof typeof mountPoints;
type Files = Record<string, string>;

/** Stands for the member, and for the app that writes into the volume. */
let member: string;

async function createContainer(more: Files, folder: string): Promise<string> {
  const options = Object.entries({ ...labels, ...more }).map(
    (label) => `--label=${label.join("=")}`,
  );
  const mount = `--volume=${volume}:${folder}:nocopy`;
  return (await docker(["create", ...options, mount, image, "true"])).trim();
}

beforeAll(async () => {
  await removeRemains(stack);
  await createVolume(clientEngine(), volume, labels);
  member = await createContainer({ [roleLabel]: "seed" }, "/data");
  for (const [group, folder] of Object.entries(mountPoints)) {
    await createContainer({ [roleLabel]: appRole, [groupLabel]: group }, folder);
  }
});

afterAll(() => removeRemains(stack));

function write(container: string, folder: string, files: Files): Promise<void> {
  const entries = Object.entries(files);
  return putFiles(
    clientEngine(),
    container,
    entries.map(([name, text]) => ({ path: `${folder}/${name}`, content: Buffer.from(text) })),
  );
}

async function release(group: Group, files: Files, isRolledBack = false): Promise<void> {
  const folder = mountPoints[group];
  const spec = {
    Image: image,
    Cmd: ["-"],
    Labels: { ...labels, [roleLabel]: appRole, [groupLabel]: group },
    HostConfig: { NetworkMode: "none", Binds: [`${volume}:${folder}:nocopy`] },
  };
  await withContainer(clientEngine(), spec, async (container) => {
    await write(container, stagedPath(folder), files);
    await write(container, "", { outside: "1" });
    await installStagedFiles(clientEngine(), container, labels);
    if (isRolledBack) await restoreReplacedFiles(clientEngine(), container, labels);
    expect(await readFile(clientEngine(), container, "/outside")).toBeDefined();
  });
}

async function filesInVolume(): Promise<Files> {
  const files = await filesOfArchive(await getArchive(clientEngine(), member, "/data"));
  const entries = files.map(
    ({ path, content }) => [path.slice("data/".length), String(content)] as const,
  );
  return Object.fromEntries(entries.filter(([path]) => !path.startsWith(".serf-files.")));
}

const seed = Number(process.env["SERF_RANDOM_SEED"] ?? 9);

test(`the volume has the declared files and what the app wrote (seed ${seed})`, async () => {
  const random = randomNumbers(seed);
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)]!;
  const paths = ["a", "-b c", "d/e", "d/f/ü"];
  const declared: Record<Group, Files> = { web: {}, worker: {} };
  const expected = new Map<string, string>();
  for (let step = 0; step < walkSteps(25); step++) {
    const action = pick(["release", "release", "release", "rollback", "write"]);
    const [group, other] = pick([
      ["web", "worker"],
      ["worker", "web"],
    ] as const);
    const chosen = paths.filter(() => random() < 0.4);
    const texts = action === "write" ? ["app"] : ["", "1"];
    const files = Object.fromEntries(chosen.map((path) => [path, pick(texts)]));
    if (action === "write") await write(member, "/data", files);
    else await release(group, files, action === "rollback");
    if (action === "release") {
      for (const [path, text] of Object.entries(declared[group])) {
        if (expected.get(path) === text && !(path in declared[other])) expected.delete(path);
      }
      declared[group] = files;
    }
    if (action !== "rollback") for (const path of chosen) expected.set(path, files[path]!);
    const description = `step ${step}: ${action} of ${group} with ${JSON.stringify(files)}`;
    expect(await filesInVolume(), description).toEqual(Object.fromEntries(expected));
  }
});

test("a list that the app has damaged removes nothing, and does not stop a release", async () => {
  await write(member, "/data", { mine: "1" });
  const before = await filesInVolume();
  const digest = digestOf(Buffer.from("1"));
  const entries = { "../outside": digest, "mine/below": digest, "": digest, "\0": digest, mine: 1 };
  for (const list of ["{", "[1]", JSON.stringify(entries)]) {
    await write(member, "/data", { ".serf-files.web.json": list });
    await release("web", {});
    expect(await filesInVolume()).toEqual(before);
  }
});

test("a file replaces a folder of earlier files, but not one with the app's data", async () => {
  await release("web", { "old/file": "1", "used/file": "1" });
  await write(member, "/data", { "used/upload": "app" });
  const before = await filesInVolume();
  await expect(release("web", { used: "2" })).rejects.toThrow(
    /files of groups.web has the file \/data\/used, .*\/data\/used\/upload/,
  );
  expect(await filesInVolume()).toEqual(before);
  await release("web", { old: "2" });
  expect(await filesInVolume()).toMatchObject({ old: "2", "used/upload": "app" });
});
