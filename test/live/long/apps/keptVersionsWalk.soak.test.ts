import { afterAll, beforeAll, expect, test } from "vitest";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { findImage } from "../../../../lib/docker/images/pull.ts";
import { docker } from "../../../support/docker.ts";
import { randomNumbers } from "../../../support/random.ts";
import { fieldOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { walkSteps } from "../../support/walks.ts";
import { idle, scriptedGroup, ScriptedStack } from "./scripted.ts";

// The invariant: the last three images that an app ran stay on the Docker engine, and a rollback runs exactly the one
// that it was asked for. A tag does not identify an image: the same folder on a newer base image gets the same tag.

const stack = "e2e-kept-versions";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new ScriptedStack(project, stack);
const seed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);
const steps = walkSteps(8);

const base = `${stack}-base`;
/** Each base image keeps a tag of its own, so that all can be removed. */
const baseTags: string[] = [];
/** The IDs of the images that have to be kept, newest first. */
let kept: string[] = [];

async function checkKeptImages(): Promise<void> {
  const [instance] = await site.running("web");
  kept = [...new Set([await fieldOf(instance!, "Image"), ...kept])].slice(0, 3);
  for (const id of kept) expect((await findImage(clientEngine(), id))?.Id).toBe(id);
}

async function updateBaseImage(): Promise<void> {
  const version = baseTags.length;
  baseTags.push(`${base}:${version}`);
  await site.buildBaseImage(base, version);
}

async function release(content: string): Promise<void> {
  site.writeImage("web", `ENV CONTENT=${content}`);
  await site.start();
  expect(await site.exec("web", "echo $CONTENT")).toBe(content);
  await checkKeptImages();
}

async function rollBack(version: number): Promise<void> {
  const wanted = kept[version];
  await project.succeed("rollback", "--to", String(version), "--stack", stack);
  await checkKeptImages();
  expect(kept[0]).toBe(wanted);
}

async function replaceSerfImage(): Promise<void> {
  project.write("docker/handlers/load", `${project.read("docker/handlers/load")}\n`);
  await site.start();
  await checkKeptImages();
}

beforeAll(async () => {
  const build = { context: "./web", args: { RUNTIME_IMAGE: base } };
  site.declare({ web: scriptedGroup(idle, { build, minUptime: 0 }) });
  await updateBaseImage();
});

afterAll(() => docker(["image", "rm", "--force", base, ...baseTags]));

test("a kept image whose tag the running image has taken outlives the Serf image", async () => {
  await release("a");
  await release("b");
  await updateBaseImage();
  await release("a");
  expect(kept).toHaveLength(3);
  await replaceSerfImage();
});

test("a rollback restores that image", () => rollBack(2));

test(`${steps} random steps keep the invariant (SERF_RANDOM_SEED=${seed})`, async () => {
  const random = randomNumbers(seed);
  const moves = Object.entries({
    "release a": () => release("a"),
    "release b": () => release("b"),
    "roll back to 1": () => rollBack(1),
    "roll back to 2": () => rollBack(2),
    "update the base image": updateBaseImage,
    "replace the Serf image": replaceSerfImage,
  });
  for (let step = 1; step <= steps; step++) {
    const [name, move] = moves[Math.floor(random() * moves.length)]!;
    console.log(`step ${step}: ${name}`);
    await move();
  }
});

test("a stop removes the kept images", async () => {
  await project.succeed("stop", "--stack", stack);
  for (const id of kept) expect(await findImage(clientEngine(), id)).toBeUndefined();
});
