import { type ChildProcess, spawn } from "node:child_process";
import { hash } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { connect } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { provideProgram } from "../../../bench/support/goProgram.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { findImage } from "../../../../lib/docker/images/pull.ts";
import { resolveTag } from "../../../../lib/docker/images/tags.ts";
import { run } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { eventually } from "../../support/hosts/eventually.ts";
import { packedPackage, programFor } from "../../support/installedProgram.ts";
import { atOnce, PlainPulumi } from "../../support/plainPulumi.ts";
import { addressesOf, containersWith, fieldOf } from "../../support/inspect.ts";
import { projectWith, temporaryFolder } from "../../support/stack.ts";
import { registryConfig, registryProgram } from "../../swarm/bed/registry.ts";

// An app whose image is only in a private registry, and whose tag moves from time to time. The tests run in order.

const stack = "e2e-registry";
const registry = "127.0.0.1:18132";
const repository = `${registry}/team/greeter`;
const image = `${repository}:latest`;
const own = `${repository}:good`;
const password = "open sesame";
/** As `htpasswd -B` writes it. */
const account = "team:$2b$05$abcdefghijklmnopqrstuupx2xBUC4954936wVIjyyPHmUBFu0wCW";

const folder = temporaryFolder();
/** Docker client configurations: one logged in, one not. */
const [member, stranger] = [join(folder, "member"), join(folder, "stranger")];
let server: ChildProcess;
/** The images of versions that a test has released. */
let [untagged, tagged] = ["", ""];

beforeAll(async () => {
  writeFileSync(join(folder, "accounts"), account);
  const program = join(await provideProgram(registryProgram), registryProgram.program);
  server = spawn(program, ["serve", registryConfig], {
    stdio: "ignore",
    env: {
      REGISTRY_HTTP_ADDR: registry,
      REGISTRY_STORAGE_FILESYSTEM_ROOTDIRECTORY: join(folder, "images"),
      REGISTRY_AUTH_HTPASSWD_REALM: "team",
      REGISTRY_AUTH_HTPASSWD_PATH: join(folder, "accounts"),
    },
  });
  const ask = () => fetch(`http://${registry}/v2/`).catch(() => undefined);
  expect((await eventually("The registry", 10_000, ask)).status).toBe(401);
  const login = ["--config", member, "login", "--username", "team", "--password-stdin", registry];
  await run("docker", login, { input: password });
  untagged = await push("hello");
});

// Runs after the teardown of the stack, which uses the images.
afterAll(async () => {
  server.kill();
  const ids = (await docker(["images", "--quiet", repository])).split("\n").filter(Boolean);
  await docker(["rmi", "--force", own, ...ids]).catch(() => undefined);
});

const config = {
  hostAgent: false,
  joiners: 0,
  groups: { greeters: { count: 1, app: { image, port: 80, stopTimeout: 1 } } },
};
const project = projectWith({ [stack]: config }, { isUp: false, timeout: 600_000 });
const program = programFor("registry-login");

const manifests = `http://${registry}/v2/team/greeter/manifests`;
const authorization = `Basic ${btoa(`team:${password}`)}`;
const indexType = "application/vnd.oci.image.index.v1+json";
const accept = [
  "application/vnd.docker.distribution.manifest.v2+json",
  "application/vnd.oci.image.manifest.v1+json",
  indexType,
].join(", ");

async function getManifest(tag: string) {
  const found = await fetch(`${manifests}/${tag}`, { headers: { authorization, accept } });
  return { type: found.headers.get("content-type")!, body: await found.text() };
}

async function putManifest(type: string, body: string): Promise<void> {
  const headers = { authorization, "content-type": type };
  expect((await fetch(`${manifests}/latest`, { method: "PUT", headers, body })).status).toBe(201);
}

const digestOf = (body: string) => `sha256:${hash("sha256", body)}`;

/** Moves the tag to another index with the same image, whose digest begins as given. */
async function moveIndex(beginning: string): Promise<void> {
  const { type: mediaType, body } = await getManifest("latest");
  const platform = { os: "linux", architecture: process.arch === "x64" ? "amd64" : process.arch };
  const entry = { mediaType, digest: digestOf(body), size: Buffer.byteLength(body), platform };
  const index =
    mediaType === indexType
      ? (JSON.parse(body) as object)
      : { schemaVersion: 2, mediaType: indexType, manifests: [entry] };
  let moved = "";
  for (let attempt = 0; !moved || !digestOf(moved).startsWith(`sha256:${beginning}`); attempt++) {
    moved = JSON.stringify({ ...index, annotations: { attempt: String(attempt) } });
  }
  await putManifest(indexType, moved);
}

/** Moves the tag to a new image in the registry only, and returns the image's ID. */
async function push(greeting: string): Promise<string> {
  const base = await busyboxImage();
  const command = ["busybox", "nc", "-ll", "-p", "80", "-e", "echo", greeting];
  writeFileSync(join(folder, "Dockerfile"), `FROM ${base}\nCMD ${JSON.stringify(command)}\n`);
  const pushed = `${repository}:pushed`;
  const id = (await docker(["build", "--quiet", "--tag", pushed, folder], 60_000)).trim();
  await docker(["--config", member, "push", "--quiet", pushed], 60_000);
  const { type, body } = await getManifest("pushed");
  await putManifest(type, body);
  await docker(["rmi", "--force", id]);
  return id;
}

const instances = () => containersWith(stack, { role: "app" });

async function greeting(): Promise<string> {
  const running = await instances();
  expect(running).toHaveLength(1);
  const [address] = await addressesOf(running[0]!);
  return await text(connect(80, address));
}

async function release(name: string): Promise<string> {
  const id = await push(name);
  await project.succeed("start", "--stack", stack);
  expect(await greeting()).toBe(`${name}\n`);
  return id;
}

test("in another program the login of its provider is enough", async () => {
  await program.install(await packedPackage());
  program.declare(`
    import * as docker from "@pulumi/docker";
    import { SerfCluster } from "serf-cluster";
    const registryAuth = [{ address: "${registry}", username: "team", password: "${password}" }];
    const provider = new docker.Provider("there", { registryAuth });
    const app = { image: "${image}", port: 80 };
    new SerfCluster("app", { groups: { greeters: { count: 1, app } } }, { provider });
  `);
  await program.pulumi("stack", "init", "test");
  await program.pulumi("up", "--yes", "--skip-preview");
  await program.takeDown();
});

test("without a login `up` names the setting and the fix, and logging in is enough", async () => {
  // A new stack would use the engine's local image.
  await docker(["rmi", "--force", image]);
  project.variables = { DOCKER_CONFIG: stranger };
  const output = await project.refuse("start", "--stack", stack);
  expect(output).toContain(
    `groups.greeters.app.image is ${image}, but the engine does not have this image`,
  );
  expect(output).toContain("run `docker login` first");

  project.variables = { DOCKER_CONFIG: member };
  await project.succeed("start", "--stack", stack);
  expect(await greeting()).toBe("hello\n");
});

test("a rollback finds the previous image although its tag has moved", async () => {
  tagged = await release("two");
  await docker(["tag", image, own]);
  await project.succeed("rollback", "--stack", stack);
  expect(await greeting()).toBe("hello\n");
  await project.succeed("start", "--stack", stack);
  expect(await greeting()).toBe("two\n");
});

test("a saved plan deploys the image that was reviewed, wherever its tag has moved since", async () => {
  const pulumi = new PlainPulumi(project, stack);
  await pulumi.select();
  const applyAfter = async (moved: string) => {
    await pulumi.succeed("preview", "--save-plan", "plan.json");
    await push(moved);
    await pulumi.succeed("up", "--yes", "--plan", "plan.json");
    return await greeting();
  };
  // Like a plan saved offline, this plan knows of no other image.
  expect(await applyAfter("reviewed")).toBe("two\n");
  // Only the registry has that image, so this preview has to log in.
  expect(await applyAfter("later")).toBe("reviewed\n");
  await project.succeed("start", "--stack", stack);
  expect(await greeting()).toBe("later\n");
});

test("a tag that moves to another index with the same image replaces nothing", async () => {
  const before = await instances();
  // The classic image store sorts an image's digests alphabetically.
  for (const beginning of ["ff", "00"]) {
    await moveIndex(beginning);
    await project.succeed("start", "--stack", stack);
  }
  await project.succeed("pulumi", "up", "--refresh", "--yes", "--skip-preview", "--stack", stack);
  await project.expectNoChange(stack);
  expect(await instances()).toEqual(before);
  // The tag is still followed, also back to an earlier image.
  await release("other");
  await release("later");
});

test("images pulled for older versions are removed, unless the user has also tagged them", async () => {
  const images = await docker(["images", "--all", "--quiet", "--no-trunc"]);
  expect(images).toContain(tagged);
  expect(images).not.toContain(untagged);
});

test("an image that was removed with its container is pulled again", async () => {
  await docker(["rm", "--force", ...(await instances())]);
  const format = ["images", "--quiet", "--no-trunc", repository];
  const ids = new Set((await docker(format)).split("\n").filter(Boolean));
  await docker(["rmi", "--force", ...ids]);
  await project.succeed("start", "--stack", stack);
  expect(await greeting()).toBe("later\n");
});

test("groups with data keep their image until the advised command is typed", async () => {
  const pulumi = new PlainPulumi(project, stack);
  await pulumi.select();
  const program = { image, port: 80, stopTimeout: 1, minUptime: 0, volumes: { data: "/data" } };
  const declare = (count: number) => {
    const groups = { db: { count, app: program }, store: { count, workload: program } };
    project.configure(stack, { ...config, groups: { ...config.groups, ...groups } });
  };
  const containersIn = (group: string) =>
    containersWith(stack, { group, role: group === "store" ? "joiner" : "app" });
  const greetingsOf = async (...groups: string[]) => {
    const containers = (await Promise.all(groups.map(containersIn))).flat();
    const greet = async (name: string) => text(connect(80, (await addressesOf(name))[0]));
    return (await Promise.all(containers.map(greet))).map((line) => line.trim());
  };
  declare(1);
  await pulumi.succeed("up", ...atOnce);
  await push("moved");

  // The group without data pulls the tag, and the refresh records that for the others too.
  await pulumi.succeed("up", ...atOnce);
  declare(2);
  await pulumi.succeed("preview", "--refresh", "--save-plan", "plan.json");
  await pulumi.succeed("up", "--refresh", "--plan", "plan.json", ...atOnce);
  expect(await greetingsOf("greeters")).toEqual(["moved"]);
  expect(await greetingsOf("db", "store")).toEqual(Array(4).fill("later"));

  // A repair, after the image has gone with its containers.
  const lost = [...(await containersIn("db")), ...(await containersIn("store"))];
  const images = await Promise.all(lost.map((name) => fieldOf(name, "Image")));
  await docker(["rm", "--force", ...lost]);
  await docker(["rmi", "--force", ...new Set(images.toReversed())]).catch(() => undefined);
  expect(await findImage(clientEngine(), images[0]!)).toBeUndefined();
  await pulumi.succeed("up", "--refresh", ...atOnce);
  expect(await greetingsOf("db", "store")).toEqual(Array(4).fill("later"));

  const preview = await pulumi.succeed("preview", "--expect-no-changes");
  const advice = [...preview.matchAll(/`pulumi (config set [^`]+)`/g)].map(([, line]) => line!);
  expect(new Set(advice).size).toBe(2);
  for (const line of new Set(advice)) await pulumi.succeed(...line.split(" "));
  await pulumi.succeed("up", ...atOnce);
  expect(await greetingsOf("db", "store")).toEqual(Array(4).fill("moved"));

  project.configure(stack, config);
  await release("later");
});

/** What a preview and an `up` learn about the tag with a configuration of the client: a warning or an error each. */
async function lookUpTag(config: string): Promise<string[]> {
  vi.stubEnv("DOCKER_CONFIG", config);
  onTestFinished(() => void vi.unstubAllEnvs());
  const { Id: id } = (await findImage(clientEngine(), image))!;
  const recorded = { name: image, id, digest: undefined, triggers: [] };
  const lookup = { image, setting: "image", recorded, login: undefined, planned: undefined };
  const outcomes = [false, true].map((mayPull) =>
    resolveTag(clientEngine(), { ...lookup, followsTag: true, mayPull }).then(
      ({ warning = "none" }) => `warning: ${warning}`,
      (error: unknown) => `error: ${(error as Error).message}`,
    ),
  );
  return await Promise.all(outcomes);
}

const twice = (pattern: RegExp) => Array<unknown>(2).fill(expect.stringMatching(pattern));

test("a registry that refuses is an error, but not for a refresh", async () => {
  await push("new");
  expect(await lookUpTag(stranger)).toEqual(
    twice(/^error: .* registry refuses.*Run `docker login`/),
  );
  project.variables = { DOCKER_CONFIG: stranger };
  expect(await project.refuse("start", "--stack", stack)).toContain(
    `groups.greeters.app.image is ${image}, but its registry refuses`,
  );
  const refresh = ["refresh", "--run-program", "--yes", "--skip-preview", "--stack", stack];
  await project.succeed("pulumi", ...refresh);
  project.variables = { DOCKER_CONFIG: member };
});

test("one that is unreachable is a warning", async () => {
  server.kill();
  await once(server, "exit");
  expect(await lookUpTag(member)).toEqual(twice(/^warning: .*connection refused.*may be outdated/));
  expect(await project.succeed("start", "--stack", stack)).toMatch(
    /warning: groups\.greeters\.app\.image is .*connection refused.*may be outdated/,
  );
  expect(await greeting()).toBe("later\n");
});

test("one that limits the rate is an error", async () => {
  const limiting = createServer(({ url }, response) => {
    const errors = [{ code: "TOOMANYREQUESTS", message: "You have reached your limit" }];
    response.writeHead(url === "/v2/" ? 200 : 429, { "content-type": "application/json" });
    response.end(JSON.stringify({ errors }));
  });
  onTestFinished(() => void limiting.close());
  await once(limiting.listen(Number(registry.split(":")[1]), "127.0.0.1"), "listening");
  expect(await lookUpTag(member)).toEqual(twice(/^error: .* registry refuses.*Try again later/));
});
