import { readdirSync, readFileSync } from "node:fs";
import { beforeAll, describe, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { logsOf, signalAgent } from "../../support/agents.ts";
import { containersOf, fieldOf, membersIn, withStatus } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

// The tests run in order. `engine/cluster` has the files' permissions, and rotations in a large or disturbed cluster.

const stack = "e2e-secrets";
const joiners = 2;
const config = { subnet: "172.31.234.0/24", gossipPort: 17967, rpcPort: 17346, joiners };
const named = (part: string) => `serf-${stack}-${part}`;
const seed = named("seed");
const verbose = ["--verbose=3", "--logtostderr"];

const project = projectWith({ [stack]: config }, { isUp: false });
/** Everything that Pulumi printed, in its most verbose mode. */
let console_ = "";

beforeAll(async () => {
  await project.run("pulumi", "stack", "init", stack, "--no-select");
  console_ += await project.succeed("pulumi", "up", "--yes", ...verbose, "--stack", stack);
});

const inSeed = (...command: string[]) => docker(["exec", seed, ...command]);

async function keyring(container = seed, file = "/run/serf/keyring"): Promise<string[]> {
  return JSON.parse(await docker(["exec", container, "cat", file])) as string[];
}

/** The current secrets. */
async function secrets(): Promise<string[]> {
  return [...(await keyring()), await inSeed("cat", "/etc/serf/config/rpc-token")];
}

/** The encodings in which a string may contain a secret. */
function encodings(secret: string): Buffer[] {
  const bytes = Buffer.from(secret, "base64");
  const texts = [
    secret,
    secret.replace(/=+$/, ""),
    encodeURIComponent(secret),
    JSON.stringify(secret).slice(1, -1).replaceAll("/", "\\/"),
    bytes.toString("base64url"),
    bytes.toString("hex"),
    bytes.toString("hex").toUpperCase(),
    Buffer.from(secret).toString("base64").replace(/=+$/, ""),
    [...bytes].join(" "),
    [...bytes].join(","),
  ];
  return [bytes, ...texts.map((text) => Buffer.from(text))];
}

async function expectNoSecret(where: string, text: string | Buffer): Promise<void> {
  const found = Buffer.from(text);
  expect(found.length, where).toBeGreaterThan(0);
  for (const secret of await secrets()) {
    for (const encoded of encodings(secret)) {
      if (found.includes(encoded))
        throw new Error(`${where} contains a secret: ${encoded.toString()}`);
    }
  }
}

/** The arguments and environments of all processes. */
function processes(): Buffer {
  const ids = readdirSync("/proc").filter((name) => /^\d+$/.test(name));
  const read = (file: string) => {
    try {
      return readFileSync(file);
    } catch {
      return Buffer.alloc(0); // The process has exited.
    }
  };
  return Buffer.concat(
    ids.flatMap((id) => [read(`/proc/${id}/cmdline`), read(`/proc/${id}/environ`)]),
  );
}

describe("the key and the token are only where agents read them", () => {
  test("they have 32 bytes each", async () => {
    expect((await secrets()).map((secret) => Buffer.from(secret, "base64").length)).toEqual([
      32, 32,
    ]);
  });

  test("not in the engine's API", async () => {
    const containers = Object.keys(await containersOf(stack));
    await expectNoSecret("docker inspect", await docker(["inspect", ...containers]));
    const image = await fieldOf(seed, "Image");
    await expectNoSecret("docker image inspect", await docker(["image", "inspect", image]));
    await expectNoSecret("docker history", await docker(["history", "--no-trunc", image]));
    for (const name of [`serf-${stack}-config`, `serf-${stack}-data`]) {
      await expectNoSecret(name, await docker(["volume", "inspect", name]));
    }
    await expectNoSecret("docker network", await docker(["network", "inspect", `serf-${stack}`]));
  });

  // Serf's command line takes the token from its environment, but only users, handlers and workloads run it.
  test("not in arguments and environments, even while Pulumi is running", async () => {
    await expectNoSecret("processes", processes());
    const samples: Buffer[] = [];
    const timer = setInterval(() => samples.push(processes()), 100);
    project.configure(stack, { ...config, tags: { rack: "a7" } });
    await project.succeed("start", "--stack", stack).finally(() => clearInterval(timer));
    expect(samples.length).toBeGreaterThan(10);
    await expectNoSecret("processes", Buffer.concat(samples));
  });

  test("not in Pulumi's output and state", async () => {
    project.configure(stack, config);
    console_ += await project.succeed("pulumi", "preview", "--diff", ...verbose, "--stack", stack);
    console_ += await project.succeed("pulumi", "up", "--yes", ...verbose, "--stack", stack);
    expect(console_).toContain('"v":3');
    await expectNoSecret("console", console_);
    const outputs = ["stack", "output", "--json", "--show-secrets", "--stack", stack];
    await expectNoSecret("outputs", await project.succeed("pulumi", ...outputs));
    const exported = await project.succeed("pulumi", "stack", "export", "--stack", stack);
    expect(exported).toContain("ciphertext");
    await expectNoSecret("export", exported);
  });

  test("not in the project's folder, except for the files of the host agent", async () => {
    const entries = readdirSync(project.path(".serf"), { recursive: true, withFileTypes: true });
    const files = entries.filter((entry) => entry.isFile());
    const own = new Set(["keyring", "rpc-token", "agent.json"]);
    expect(files.filter(({ name }) => own.has(name))).toHaveLength(3);
    for (const { parentPath, name } of files.filter(({ name }) => !own.has(name))) {
      const content = readFileSync(`${parentPath}/${name}`);
      await expectNoSecret(name, Buffer.concat([Buffer.from(name), content]));
    }
  });

  test("not in the agents' logs", async () => {
    for (const container of Object.keys(await containersOf(stack))) {
      await expectNoSecret(container, await logsOf(container));
    }
    await expectNoSecret("host", readFileSync(project.path(".serf", "host", stack, "agent.log")));
  });
});

/** Expects that every agent has exactly these keys. */
async function expectKey(keys: readonly string[]): Promise<void> {
  for (const container of Object.keys(await containersOf(stack))) {
    expect(await keyring(container), container).toEqual(keys);
    expect(await keyring(container, "/etc/serf/config/keyring"), container).toEqual(keys);
  }
  const host = readFileSync(project.path(".serf", "host", stack, "keyring"), "utf8");
  expect(JSON.parse(host)).toEqual(keys);
}

test("a rotation waits for a member that hangs", async () => {
  const [oldKey] = await keyring();
  const hung = named("joiner-1");
  await signalAgent(hung, "STOP");
  const output = await project
    .refuse("rotateKey", "--stack", stack)
    .finally(() => signalAgent(hung, "CONT"));
  expect(output).toContain("The gossip key was not rotated");
  expect(output).toContain(hung);
  expect(await keyring(seed, "/etc/serf/config/keyring")).toContain(oldKey);
  const alive = async () => withStatus(await membersIn(seed), "alive");
  await expect.poll(alive, { timeout: 90_000, interval: 500 }).toHaveLength(joiners + 2);
  await project.succeed("rotateKey", "--stack", stack);
  const [current] = await keyring();
  expect(current).not.toBe(oldKey);
  await expectKey([current!]);
  await project.expectNoChange(stack);
});

test("an entry of secrets in plain text is refused, although another is encrypted", async () => {
  const entry = ["--secret", "--path", "secrets.first", "a-long-password"];
  await project.succeed("pulumi", "config", "set", "--stack", stack, ...entry);
  const file = `Pulumi.${stack}.yaml`;
  project.write(file, project.read(file).replace(/^( +)first:/m, "$1second: forgotten\n$&"));
  const output = await project.refuse("pulumi", "preview", "--stack", stack);
  expect(output).toContain("secrets has second in plain text");
});
