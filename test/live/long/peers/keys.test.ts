import { appendFileSync, readFileSync, rmSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { CommandError, pause, run } from "../../../../lib/system/run.ts";
import { codeBlocksIn } from "../../../unit/support/documents.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { whyHostsUnavailable } from "../../support/hosts/site.ts";
import { Project } from "../../support/project.ts";
import { parseMembers } from "../../support/serfMembers.ts";
import { makeSshKeys } from "../engines/credentials.ts";
import { dockerBy, startSshServer } from "../engines/secondEngine.ts";
import { census, type Machine, machines } from "./machines.ts";

// This machine is the laptop of docs/teams/peers.md. It types that page's commands, and those that the messages name. The tests run in order.

describeUnless(whyHostsUnavailable(), "a stack for each machine, deployed from a laptop", () => {
  const { north, south } = machines(5, { userlandProxy: { north: true, south: true } });
  const stacks = Object.entries({ north, south });
  const blocks = codeBlocksIn(readFileSync("docs/teams/peers.md", "utf8")).map(({ text }) => text);
  const soon = { timeout: 60_000, interval: 500 };
  let laptop: Project;

  /** The page's block with this text, for the simulated machines. */
  function documented(text: string): string {
    return blocks
      .find((block) => block.includes(text))!
      .replaceAll("me@", "root@")
      .replaceAll(/192\.0\.2\.10|north\.example/g, north.address)
      .replaceAll(/192\.0\.2\.11|south\.example/g, south.address);
  }

  function type(commands: string): Promise<string> {
    const own = Object.entries(process.env).filter(([name]) => !/^(PULUMI|npm)_/.test(name));
    const env = { ...Object.fromEntries(own), ...laptop.compileCache, ...laptop.variables };
    const script = `cd ${laptop.dir}; exec 2>&1\n${commands}`;
    return run("sh", ["-ec", script], { env, timeout: 600_000 }).catch((error: unknown) => {
      throw new Error(error instanceof CommandError ? error.stdout : "", { cause: error });
    });
  }

  const commandIn = (message: string, name: string) =>
    new RegExp(`\`(npm run ${name} [^\`]*)\``).exec(message)![1]!;
  const dockerExec = (machine: Machine, member: string, ...command: string[]) =>
    machine.docker("exec", `serf-${machine === north ? "north" : "south"}-${member}`, ...command);
  const seenBy = async (machine: Machine, member = "seed") =>
    census(parseMembers(await dockerExec(machine, member, "serf", "members", "-format=json")));
  const keysOf = async (machine: Machine, member = "seed") =>
    JSON.parse(await dockerExec(machine, member, "cat", "/run/serf/keyring")) as string[];
  const alive = (machine: Machine) => ({ [`${machine.address} alive`]: 3 });

  async function expectWhole(): Promise<void> {
    for (const machine of [north, south]) {
      await expect
        .poll(() => seenBy(machine, "web-1").catch(String), soon)
        .toEqual({ ...alive(north), ...alive(south) });
    }
  }

  function edit(stack: string, pattern: RegExp | string, text: string): void {
    const file = `Pulumi.${stack}.yaml`;
    expect(laptop.read(file)).toMatch(pattern);
    laptop.write(file, laptop.read(file).replace(pattern, text));
  }

  beforeAll(async () => {
    laptop = new Project(600_000);
    const folderOf = (machine: Machine) => `${machine.project.dir}.ssh`;
    const PATH = [join(folderOf(north), "bin"), dirname(process.execPath), process.env["PATH"]];
    laptop.variables = { PATH: PATH.join(delimiter) };
    const workload = {
      image: await busyboxImage(),
      command: ["busybox", "sleep", "100000"],
      stopTimeout: 1,
    };
    const more = `  serf:retainData: true\n  serf:groups: ${JSON.stringify({ web: { count: 1, workload } })}\n`;
    for (const [stack, machine] of stacks) {
      const file = (name: string) => join(folderOf(machine), name);
      await makeSshKeys(folderOf(machine), machine.address);
      // The laptop has one client, with the first machine's key.
      const ofClient = (name: string) => join(folderOf(north), name);
      appendFileSync(file("authorized_keys"), readFileSync(ofClient("key.pub")));
      appendFileSync(ofClient("known_hosts"), readFileSync(file("known_hosts")));
      const way = { host: `ssh://root@${machine.address}`, env: laptop.variables };
      const answers = () => dockerBy(way, ["version"], 15_000);
      await startSshServer(machine.host, folderOf(machine), file("log"), answers);
      const name = `Pulumi.${stack}.yaml`;
      laptop.write(name, `${documented(`# ${name}`).trimEnd()}\n${more}`);
    }
  });

  afterAll(() => rmSync(laptop.dir, { recursive: true, force: true }));

  test("the key is set once, and the stacks form one cluster", async () => {
    const output = await type(documented("openssl rand"));
    await expectWhole();
    const [key] = await keysOf(south);
    expect(output + laptop.read("Pulumi.south.yaml")).not.toContain(key);
    // An old engine gets a warning unless its option can be read over SSH.
    expect(output).not.toContain("userland proxy");
  });

  test("a refused rotation changes nothing, and goes through once the machine is forgotten", async () => {
    const state = ".serf/state/.pulumi/stacks/serf/north.json";
    const everything = async () => [
      ...["Pulumi.north.yaml", state].map((file) => laptop.read(file)),
      await keysOf(north),
    ];
    const before = await everything();
    expect(await laptop.refuse("forget", "--stack", "north", south.address)).toContain(
      "the cluster still reaches serf-south-host",
    );
    await south.host.cut();
    await expect.poll(async () => (await seenBy(north))[`${south.address} failed`], soon).toBe(3);
    const refusal = await laptop.refuse("rotateKey", "--stack", "north");
    expect(await everything()).toEqual(before);
    expect(commandIn(refusal, "forget")).toBe(documented("npm run forget").trim());
    expect(await type(commandIn(refusal, "forget"))).toContain("as left");
    await expect
      .poll(() => seenBy(north, "web-1"), soon)
      .toEqual({ ...alive(north), [`${south.address} left`]: 3 });
    await laptop.succeed("rotateKey", "--stack", "north");
    expect(await keysOf(north)).not.toEqual(await keysOf(south));
  });

  test("the machine that was cut off cannot rotate by itself, and only needs its peers' key", async () => {
    await expect.poll(async () => (await seenBy(south))[`${north.address} failed`], soon).toBe(3);
    await south.host.heal();
    expect(await laptop.refuse("rotateKey", "--stack", "south")).toContain(
      "another gossip key keeps serf-north-host",
    );
    const containers = await south.docker("ps", "--quiet");
    await type(documented("npm run rotate-key").replace(/^.*rotate-key.*\n/, ""));
    await expectWhole();
    expect(await south.docker("ps", "--quiet")).toBe(containers);
    expect(await keysOf(south, "web-1")).toEqual(await keysOf(north));
  });

  test("a rotation that `up` refuses for another reason changes nothing", async () => {
    const valid = laptop.read("Pulumi.north.yaml");
    edit("north", "config:\n", "config:\n  serf:maxUnavailable: -1\n");
    const invalid = laptop.read("Pulumi.north.yaml");
    expect(await laptop.refuse("rotateKey", "--stack", "north")).toContain("maxUnavailable");
    expect(laptop.read("Pulumi.north.yaml")).toBe(invalid);
    laptop.write("Pulumi.north.yaml", valid);
  });

  test("a workload keeps another stack's new key through a restart, and the refusal's command prints it", async () => {
    // Afterwards north does not list south, for the next test.
    edit("north", /peers:[^]*?:25000[^]*?:25000.*/, `peers: ["${north.peer}"]`);
    await laptop.succeed("start", "--stack", "north");
    await laptop.succeed("rotateKey", "--stack", "north");
    const [key] = await keysOf(north);
    await south.docker("restart", "serf-south-web-1");
    await expectWhole();
    const refusal = await laptop.refuse("rotateKey", "--stack", "south");
    expect(refusal).toContain("has rotated the cluster's key");
    expect(await type(commandIn(refusal, "shell"))).toContain(key);
  });

  test("after a plain `pulumi destroy`, a stack with the retained data and the cluster's key starts alone", async () => {
    await type(`eval "$(npm run --silent setup -- --env --no-engine)"
      pulumi config cp --stack north --dest south gossipKey
      PULUMI_PARALLEL=8 pulumi destroy --stack south --yes --skip-preview`);
    const apart = { ...alive(north), [`${south.address} left`]: 3 };
    await expect.poll(() => seenBy(north), soon).toEqual(apart);
    expect(await south.docker("volume", "ls", "--quiet")).toContain("serf-south-data");
    edit("south", /peers:[^]*?:25000[^]*?:25000.*/, "peers: []");
    await laptop.succeed("start", "--stack", "south");
    // Members look for those that they knew for some seconds after their start.
    await pause(10_000);
    expect([await seenBy(north), await seenBy(south)]).toEqual([apart, alive(south)]);
    expect(await keysOf(south, "web-1")).toEqual(await keysOf(north));
  });
});
