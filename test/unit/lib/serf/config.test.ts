import { describe, expect, test } from "vitest";
import { differsOnlyInReloadable, groupConfig } from "../../../../lib/serf/config.ts";

describe("an agent's configuration", () => {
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

  test("only tags, handlers and join addresses are applied by a running agent", () => {
    const config = groupConfig(reloadable, "token");
    const other = { tags: { role: "x" }, join: ["a"], eventHandlers: ["user=x"] };
    expect(differsOnlyInReloadable(config, groupConfig(other, "token"))).toBe(true);
    expect(differsOnlyInReloadable(config, groupConfig(reloadable, "other"))).toBe(false);
    const place = { rpcPort: 7380 };
    expect(differsOnlyInReloadable(config, groupConfig(reloadable, "token", place))).toBe(false);
  });
});
