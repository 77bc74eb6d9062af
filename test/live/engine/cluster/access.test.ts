import { readFileSync, statSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { type CommandError, run } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { logsOf } from "../../support/agents.ts";
import { fieldOf, membersIn } from "../../support/inspect.ts";
import { ClusterBed } from "./bed.ts";

// Who can read the gossip key and the RPC token, and what is possible without them.

const config = { subnet: "172.31.121.0/24", gossipPort: 18_942, rpcPort: 18_943, joiners: 1 };
const bed = new ClusterBed("e2e-access", config);
const [seed, joiner] = [bed.named("seed"), bed.named("joiner-1")];
const { hostAgentDir, network } = bed.names;

const inSeed = (...command: string[]) => docker(["exec", seed, ...command]);

test("only the agent's user and group, and root, can read the key and the token", async () => {
  const configured = (await inSeed("ls", "-ln", "/etc/serf/config")).trim().split("\n").slice(1);
  expect(configured.length).toBeGreaterThan(2);
  // A workload reads them as a member of the group.
  for (const file of configured) expect(file).toMatch(/^-r--r----- +1 7946 +7946 /);
  expect(await inSeed("stat", "-c", "%a %u", "/run/serf/keyring")).toBe("600 7946\n");
  const files = ["/etc/serf/config/keyring", "/etc/serf/config/rpc-token", "/run/serf/keyring"];
  const others = ["exec", "--user", "1000", seed, "cat"];
  for (const file of files) await expect(docker([...others, file])).rejects.toThrow("denied");
  for (const file of ["keyring", "rpc-token", "agent.json"]) {
    expect(statSync(`${hostAgentDir}/${file}`).mode & 0o777, file).toBe(0o600);
  }
});

/** Serf prints errors on its standard output. */
async function expectRefused(program: string, args: readonly string[]): Promise<void> {
  const refusal = (await run(program, args).catch((error: unknown) => error)) as CommandError;
  expect(refusal.cause).toMatchObject({ code: 1 });
  expect(refusal.stdout + refusal.stderr).toMatch(/auth|token/i);
}

/** The local addresses at which something listens on a port, out of `/proc/net/tcp`. */
function listening(table: string, port: number): string[] {
  const hex = port.toString(16).toUpperCase().padStart(4, "0");
  const places = table.matchAll(new RegExp(`^ *\\d+: ([0-9A-F]+):${hex} [0-9A-F:]+ 0A`, "gm"));
  return [...places].map(([, place]) => place!);
}

describe("without them, a program", () => {
  test("gets no response over RPC, which listens on loopback only", async () => {
    const rpc = "/usr/local/libexec/serf";
    await expectRefused("docker", ["exec", seed, rpc, "members"]);
    await expectRefused("docker", ["exec", "--env", "SERF_RPC_AUTH=other", seed, rpc, "members"]);
    const host = `${hostAgentDir}/serf-binary`;
    await expectRefused(host, ["members", `-rpc-addr=127.0.0.1:${config.rpcPort}`]);
    const tables = ["/proc/net/tcp", "/proc/net/tcp6"];
    expect(listening(await inSeed("cat", ...tables), 7373)).toEqual(["0100007F"]);
    const onHost = tables.map((table) => readFileSync(table, "utf8")).join("");
    expect(listening(onHost, config.rpcPort)).toEqual(["0100007F"]);
  });

  test.each([
    ["a wrong key", ["-encrypt", Buffer.alloc(32, 1).toString("base64")]],
    ["no key", []],
  ])("with %s cannot join, and members do not notice", async (_, encryption) => {
    const before = await membersIn(joiner);
    const image = await fieldOf(seed, "Config.Image");
    const name = bed.named("foreigner");
    const agent = ["agent", "-node=foreigner", "-join=172.31.121.2", ...encryption];
    const entrypoint = ["--entrypoint", "/usr/local/libexec/serf"];
    const start = ["run", "--detach", "--name", name, "--network", network, ...entrypoint];
    await docker([...start, image, ...agent], 30_000);
    try {
      await expect.poll(() => fieldOf(name, "State.Running"), { timeout: 30_000 }).toBe("false");
      expect(await logsOf(name)).toMatch(/[Ff]ailed to join|Error joining/);
      expect(await membersIn(joiner)).toEqual(before);
      expect((await membersIn(seed)).map((member) => member.name)).not.toContain("foreigner");
    } finally {
      await docker(["rm", "--force", name]);
    }
  });
});
