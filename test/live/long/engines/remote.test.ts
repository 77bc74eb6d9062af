import { type ChildProcess, spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { run } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { askEveryMember } from "../../support/gossip.ts";
import { packedPackage, programFor } from "../../support/installedProgram.ts";
import { remainsOf } from "../../support/inspect.ts";
import { configText, removeRemains } from "../../support/project.ts";
import { projectWith, temporaryFolder } from "../../support/stack.ts";
import { dockerBy, SecondEngine, type Way } from "./secondEngine.ts";
import { whyHostsUnavailable } from "../../support/hosts/site.ts";
import { loadWarmImages } from "../../support/hosts/warmImages.ts";
import { describeUnless } from "../../support/describeUnless.ts";

// A stack on an engine on another host, with each way to name the engine.

const network = { name: "serf-second", prefix: "10.213.77" };
const stack = "e2e-remote";
const config = { subnet: "172.31.161.0/24", gossipPort: 18046, rpcPort: 18047, joiners: 1 };
const names = ["host", "joiner-1", "seed"].map((part) => `serf-${stack}-${part}`);

/** Forwards a socket on this machine to the engine's, over SSH. */
async function forwarded(socket: string, way: Way): Promise<ChildProcess> {
  const { hostname, port, username } = new URL(way.host);
  const target = ["-p", port, `${username}@${hostname}`];
  const options = ["-N", "-o", "ExitOnForwardFailure=yes", "-L", `${socket}:/var/run/docker.sock`];
  const forward = spawn("ssh", [...options, ...target], {
    stdio: "ignore",
    env: { ...process.env, ...way.env },
  });
  await vi.waitFor(() => expect(existsSync(socket)).toBe(true), { timeout: 10_000 });
  return forward;
}

describeUnless(whyHostsUnavailable(), "a stack on another engine", () => {
  let engine: SecondEngine;
  afterAll(() => engine.stop());
  const project = projectWith({}, { timeout: 600_000 });
  const program = programFor("packaged-engines");
  const folder = temporaryFolder();

  beforeAll(async () => {
    engine = await SecondEngine.start(network);
    stub({ DOCKER_HOST: engine.tls.host, ...engine.tls.env });
    await project.succeed("setup");
    vi.unstubAllEnvs();
    await loadWarmImages((args, timeout) => engine.docker(args, timeout));
  });

  afterEach(() => {
    vi.unstubAllEnvs();
  });

  /** Sets variables that would be in a user's environment. */
  function stub(env: Readonly<Record<string, string>>): void {
    for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
  }

  /** Gives the docker client a configuration folder of its own, with a context for the engine. */
  async function createContext(context: string, client: string): Promise<void> {
    stub({ DOCKER_CONFIG: join(folder, client) });
    const file = (name: string) => `${name}=${join(engine.tls.certPath, `${name}.pem`)}`;
    const endpoint = [`host=${engine.tls.host}`, ...["ca", "cert", "key"].map(file)].join();
    await run("docker", ["context", "create", context, "--docker", endpoint]);
  }

  async function containersOn(way: Way): Promise<string[]> {
    const list = await dockerBy(way, ["ps", "--format", "{{.Names}}"]);
    return list.split("\n").filter(Boolean).sort();
  }

  /** The commands that talk to agents, which differ only between SSH, a socket and TLS. */
  async function reachAgents(): Promise<void> {
    await project.succeed("event", "deploy", "1.2.3", "--stack", stack);
    const query = ["load", "--tag", "role=seed|joiner", "--expect", "all"];
    await askEveryMember(() => project.succeed("query", ...query, "--stack", stack));
    const results = await project.exit(1, "event", "unhandled", "--wait", "--stack", stack);
    expect(results).toContain(`Members: ${names.length}, no handler: ${names.length}.`);
  }

  /** @param whileUp runs before the stack is destroyed. Default: nothing. */
  async function comesUpAndGoes(whileUp?: () => Promise<void>): Promise<void> {
    const output = await project.succeed("start", "--stack", stack);
    for (const name of names) expect(output).toMatch(new RegExp(`^${name} .* alive `, "m"));
    expect(await containersOn(engine.tls)).toEqual(names);
    await project.expectNoChange(stack);
    const listed = await project.succeed("members", "--json", "--stack", stack);
    const members = JSON.parse(listed) as { name: string; status: string }[];
    expect(members.map(({ name, status }) => `${name} ${status}`).sort()).toEqual(
      names.map((name) => `${name} alive`),
    );
    await whileUp?.();
    await project.succeed("stop", "--stack", stack);
    expect(await containersOn(engine.tls)).toEqual([]);
    for (const kind of ["network", "volume", "image"]) {
      const labelled = ["--filter", `label=serf.stack=${stack}`];
      expect(await engine.docker([kind, "ls", "--quiet", ...labelled]), kind).toBe("");
    }
    vi.unstubAllEnvs();
    expect(await remainsOf(stack)).toEqual([]);
  }

  test("named over SSH by dockerHost, with its socket; the server refuses no connection for many members", async () => {
    stub(engine.ssh.env);
    const dockerHost = `${engine.ssh.host}/var/run/docker.sock`;
    project.configure(stack, { ...config, dockerHost });
    await comesUpAndGoes(async () => {
      await reachAgents();
      project.configure(stack, { ...config, joiners: 24, dockerHost });
      await project.succeed("start", "--stack", stack);
    });
    expect(engine.sshLog).toContain("Accepted publickey");
    expect(engine.sshLog).not.toMatch(/MaxStartups|drop connection/);
  });

  test("behind a socket of this machine, and a node of a Swarm", async () => {
    const socket = join(folder, "my docker.sock");
    const forward = await forwarded(socket, engine.ssh);
    try {
      await engine.docker(["swarm", "init", "--advertise-addr", "eth0"], 60_000);
      const forwarding = { ...config, dockerHost: `unix://${socket}` };
      project.configure(stack, forwarding);
      const output = await project.refuse("start", "--stack", stack);
      expect(output).toContain(
        "hostAgentPort is 7946, but the engine is a Swarm node, which uses that port",
      );
      expect(await containersOn(engine.tls)).toEqual([]);
      project.configure(stack, { ...forwarding, hostAgentPort: 7950 });
      await comesUpAndGoes(reachAgents);
    } finally {
      await engine.docker(["swarm", "leave", "--force"], 60_000).catch(() => undefined);
      forward.kill();
    }
  });

  test("named over TLS by DOCKER_HOST", async () => {
    const variables = { DOCKER_HOST: engine.tls.host, ...engine.tls.env };
    stub(variables);
    project.configure(stack, config);
    await comesUpAndGoes(async () => {
      await reachAgents();
      vi.unstubAllEnvs();
      expect(await project.exit(1, "stop", "--stack", stack)).toContain(
        `Stack ${stack} is on the engine ${engine.tls.host}, but this `,
      );
      stub(variables);
    });
  });

  test("named by the docker client's context", async () => {
    await createContext("elsewhere", "client");
    await run("docker", ["context", "use", "elsewhere"]);
    project.configure(stack, config);
    await comesUpAndGoes();
  });

  test("a mistyped docker:context is refused", async () => {
    await createContext("lab", "laptop");
    project.configure(stack, config);
    project.write(`Pulumi.${stack}.yaml`, `${configText(config)}  docker:context: mistyped\n`);
    expect(await project.refuse("start", "--stack", stack)).toContain(
      "There is no Docker context mistyped",
    );
    expect(await remainsOf(stack)).toEqual([]);
  });

  test("named by docker:context in Pulumi.yaml, which a runner may lack, and a review stack leaves out", async () => {
    await createContext("lab", "team");
    const projectFile = project.read("Pulumi.yaml");
    onTestFinished(() => project.write("Pulumi.yaml", projectFile));
    project.write("Pulumi.yaml", projectFile.replace(/^config:$/m, "$&\n  docker:context: lab"));
    project.configure(stack, config);
    const review = `${stack}-review`;
    onTestFinished(() => removeRemains(review));
    await comesUpAndGoes(async () => {
      stub({ DOCKER_CONFIG: join(folder, "runner") });
      await project.expectNoChange(stack);
      stub({ DOCKER_CONFIG: join(folder, "team") });
      await project.succeed("review", "--from", stack, "--stack", review);
      expect(await containersOn(engine.tls)).toEqual(names);
      await project.succeed("stop", "--stack", review);
      expect(await remainsOf(review)).toEqual([]);
    });
  });

  test("a program's cluster runs on its provider's engine, alongside a local cluster", async () => {
    await program.install(await packedPackage());
    await program.pulumi("stack", "init", "test");
    const far = JSON.stringify({ host: engine.tls.host, certPath: engine.tls.certPath });
    program.declare(`
      import * as docker from "@pulumi/docker";
      import { SerfCluster } from "serf-cluster";

      const far = new docker.Provider("far", ${far});
      new SerfCluster("here", { joiners: 1 });
      new SerfCluster("there", { joiners: 1 }, { providers: [far] });
    `);
    await program.pulumi("up", "--yes", "--skip-preview");
    const list = ["ps", "--format", "{{.Names}}", "--filter", "name=packaged-engines"];
    const names = (text: string) => text.trim().split("\n").sort();
    expect(names(await docker(list))).toEqual(
      ["joiner-1", "seed"].map((name) => `packaged-engines-test-here-${name}`),
    );
    expect(names(await engine.docker(list))).toEqual(
      ["joiner-1", "seed"].map((name) => `packaged-engines-test-there-${name}`),
    );
    await program.takeDown();
    expect(await engine.docker(["ps", "--all", "--quiet"])).toBe("");
  });
});
