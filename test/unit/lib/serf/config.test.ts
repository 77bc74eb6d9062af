import { describe, expect, test } from "vitest";
import {
  differsOnlyInReloadable,
  groupConfig,
  memberTags,
  startArguments,
} from "../../../../lib/serf/config.ts";
import { isGuestName, withoutGuests } from "../../../../lib/serf/guests.ts";
import { isStackName, namesOf } from "../../../../lib/naming/names.ts";

describe("an agent's configuration", () => {
  const identity = { name: "serf-a-joiner-1", address: "172.30.0.3" };
  const reloadable = { tags: { role: "joiner" }, join: ["172.30.0.2"] };
  const parse = (...args: Parameters<typeof groupConfig>) =>
    JSON.parse(groupConfig(...args)) as Record<string, unknown>;

  test("makes the agent leave when it is stopped, and rejoin when it starts", () => {
    expect(parse(reloadable, "token")).toEqual({
      tags: { role: "joiner" },
      rpc_addr: "127.0.0.1:7373",
      retry_join: ["172.30.0.2"],
      retry_interval: "1s",
      leave_on_terminate: true,
      broadcast_timeout: "2s",
      rejoin_after_leave: true,
      keyring_file: "/run/serf/keyring",
      rpc_auth: "token",
      event_handlers: [],
    });
  });

  test("the host agent has its own paths", () => {
    const place = { rpcPort: 7380, keyringPath: "/x/keyring" };
    expect(parse(reloadable, "token", place)).toMatchObject({
      rpc_addr: "127.0.0.1:7380",
      keyring_file: "/x/keyring",
    });
  });

  test("the name and the bind address are on the command line", () => {
    const own = ["-node=serf-a-joiner-1", "-bind=172.30.0.3:7946"];
    expect(startArguments(identity)).toEqual(own);
    expect(startArguments({ ...identity, profile: "wan" })).toEqual([...own, "-profile=wan"]);
  });

  test("only tags, handlers and join addresses are applied by a running agent", () => {
    const config = groupConfig(reloadable, "token");
    const other = { tags: { role: "x" }, join: ["a"], eventHandlers: ["user=x"] };
    expect(differsOnlyInReloadable(config, groupConfig(other, "token"))).toBe(true);
    expect(differsOnlyInReloadable(config, groupConfig(reloadable, "other"))).toBe(false);
    const place = { rpcPort: 7380 };
    expect(differsOnlyInReloadable(config, groupConfig(reloadable, "token", place))).toBe(false);
  });
});

describe("names", () => {
  test("differ between stacks and never by anything else", () => {
    expect(namesOf("serf", "dev")).toEqual({
      prefix: "serf-dev",
      network: "serf-dev",
      lease: "serf-dev-lease",
      volumes: { config: "serf-dev-config", data: "serf-dev-data" },
      seed: "serf-dev-seed",
      host: "serf-dev-host",
      clock: "serf-dev-clock",
      hostAgentDir: ".serf/host/dev",
    });
  });

  test("of stacks have lower-case letters, digits and dashes between them", () => {
    expect(["dev", "a", "0", "a-1", "a".repeat(40)].filter(isStackName)).toHaveLength(5);
    const others = ["", "Dev", "a_b", "a.b", "-a", "a-", "a".repeat(41), "a/b", "ä"];
    expect(others.filter(isStackName)).toEqual([]);
  });
});

test("a group's tags override the common ones, and nothing overrides the role", () => {
  const tags = memberTags("web", { rack: "a", site: "x", role: "own" }, { rack: "b" });
  expect(tags).toEqual({ rack: "b", site: "x", role: "web" });
});

const members = ["serf-dev-seed", "monitor-1", "monitor", "a.b", "axb"].map((name) => ({
  name,
  address: "10.0.0.1",
  status: "alive" as const,
  tags: {},
}));
const others = (...guests: string[]) => withoutGuests(members, guests).map(({ name }) => name);

test("guests are not expected members", () => {
  expect(others()).toHaveLength(5);
  expect(others("monitor")).not.toContain("monitor");
  expect(others("monitor")).toContain("monitor-1");
  expect(others("monitor*")).toEqual(["serf-dev-seed", "a.b", "axb"]);
  expect(others("a.b")).toContain("axb");
});

test("a name must be meaningful", () => {
  expect(["monitor-*", "a", "*.example"].every(isGuestName)).toBe(true);
  expect(["*", "", "a b", "(x)", 7].some(isGuestName)).toBe(false);
});
