import { expect, test } from "vitest";
import { groupConfig } from "../../../../lib/serf/config.ts";
import { agentKeys } from "../../../../lib/settings/agent.ts";
import { agentOptionsOf } from "../../../../lib/settings/groups.ts";
import { parseSettings } from "../../../../lib/settings/settings.ts";
import { randomNumbers } from "../../../support/random.ts";
import { place, settingsErrorsOf } from "../../support/settings.ts";

const errorsOf = (agent: object) => settingsErrorsOf({ agent: JSON.stringify(agent) });

test("values get the types that Serf requires, and a group overrides single keys", () => {
  const agent = JSON.stringify({
    query_size_limit: "1200",
    replay_on_join: "true",
    log_level: "warn",
  });
  const groups = JSON.stringify({ web: { count: 1, agent: { log_level: "debug" } } });
  const settings = parseSettings({ agent, groups }, place);
  const common = { query_size_limit: 1200, replay_on_join: true };
  expect(agentOptionsOf(settings, "seed")).toEqual({ ...common, log_level: "warn" });
  expect(agentOptionsOf(settings, "web")).toEqual({ ...common, log_level: "debug" });
  expect(agentOptionsOf(parseSettings({}, place), "seed")).toBeUndefined();
});

test.for([
  [{ log_level: "loud" }, /^agent.log_level must be one of .*debug.*"loud"/],
  [{ reconnect_timeout: 30 }, /^agent.reconnect_timeout must be a duration .* 30$/],
  [{ tombstone_timeout: "2d" }, /^agent.tombstone_timeout must be a duration .*"2d"/],
  [{ user_event_size_limit: 10_000 }, /^agent.user_event_size_limit must be .* 9216, but is 10000/],
  [{ statsd_addr: "statsd" }, /^agent.statsd_addr must be HOST:PORT/],
  [{ protocol: null }, /^agent.protocol must be /],
  [{ encrypt_key: "the-key" }, /^agent.encrypt_key is set.* use the setting gossipKey$/],
  [{ event_handlers: ["x"] }, /^agent.event_handlers is set.* use the setting handlers$/],
  [{ loglevel: "info" }, /^agent.loglevel is not a key .* log_level/],
  [{ constructor: 1 }, /^agent.constructor is not a key/],
] as const)("%j is refused", ([agent, error]) => {
  expect(errorsOf(agent)).toEqual([expect.stringMatching(error)]);
});

test("a group's key is named in full", () => {
  const groups = JSON.stringify({ web: { count: 1, agent: { profile: "wan" } } });
  expect(settingsErrorsOf({ groups })).toEqual([
    expect.stringMatching(/^groups.web.agent.profile .*setting profile/),
  ]);
});

test("no key that the stack needs can be overridden", () => {
  const config = JSON.parse(groupConfig({ tags: {}, join: [] }, "token")) as object;
  const overridable = Object.keys(config).filter((key) => key in agentKeys);
  expect(overridable.sort()).toEqual(["broadcast_timeout", "retry_interval"]);
});

test("a duration is accepted only in the syntax of Go", () => {
  const random = randomNumbers(88);
  const pieces = ["1", "20", "0", ".", "5", "s", "m", "h", "ms", "d", " ", "-", "e3"];
  const texts = Array.from({ length: 10_000 }, () =>
    Array.from(
      { length: 1 + random() * 5 },
      () => pieces[Math.floor(random() * pieces.length)],
    ).join(""),
  );
  const accepted = texts.filter(
    (text) => agentKeys["reconnect_timeout"]!.parse(text) !== undefined,
  );
  expect(accepted.length).toBeGreaterThan(100);
  for (const text of accepted) expect(text).toMatch(/^((\d+\.?\d*|\.\d+)(ns|us|ms|s|m|h))+$/);
});

test("a declared event may be as large as the raised limit", () => {
  const events = JSON.stringify([{ name: "deploy", payload: "x".repeat(900) }]);
  expect(settingsErrorsOf({ events })).toEqual([
    expect.stringContaining("agent.user_event_size_limit"),
  ]);
  expect(
    settingsErrorsOf({ events, guests: '["monitor"]', agent: '{"user_event_size_limit":1024}' }),
  ).toEqual([]);
});
