import { describe, expect, test } from "vitest";
import { parseSettings } from "../../../../lib/settings/settings.ts";
import { settingsErrorsOf, place } from "../../support/settings.ts";

describe("events", () => {
  const eventsOf = (events: unknown[]) => ({
    events: JSON.stringify(events),
    handlers: '{"load":"user"}',
  });

  test("have a name and an optional payload", () => {
    const events = [{ name: "reload" }, { name: "deploy", payload: "1", coalesce: true }];
    expect(parseSettings(eventsOf(events), place).events).toEqual([
      { name: "reload", payload: "", coalesce: false },
      { name: "deploy", payload: "1", coalesce: true },
    ]);
  });

  test.each<[unknown, RegExp]>([
    [1, /^events\[0\] must be a map with name, payload, canary and coalesce, but is "1"/],
    [{ payload: "x" }, /^events\[0\]\.name has no value; set one/],
    [
      { name: "a", payload: 1.1 },
      /^events\[0\]\.payload is 1\.1, which is not a string, .*; quote it/,
    ],
    [{ name: true }, /^events\[0\]\.name is true, which is not a string, .*; quote it/],
    [{ name: "a", coalesce: "yes" }, /^events\[0\]\.coalesce must be true or false, but is "yes"/],
    [{ name: "a", to: "b" }, /^events\[0\]\.to is not a setting/],
    [
      { name: "a", payload: "x".repeat(600) },
      /^events\[0\]: The event takes 639 bytes, Serf allows 512/,
    ],
    [{ name: "" }, /^events\[0\]: /],
  ])("%j is refused", (event, error) => {
    const errors = settingsErrorsOf(eventsOf([event]));
    expect(errors).toHaveLength(1);
    expect(errors[0]).toMatch(error);
  });
});

describe("an event that nobody can handle", () => {
  const config = {
    events: '[{"name":"deplyo"}]',
    handlers: '{"load":"user:deploy,query:deplyo"}',
    groups: '{"web":{"count":0,"handlers":{"load":"user:reload"}}}',
  };

  test("is refused with the names that exist", () => {
    expect(settingsErrorsOf(config)).toEqual([
      'events has "deplyo", but no member has a handler for it; name one of deploy, reload, or add a handler for user:deplyo',
    ]);
  });

  test.each([
    { events: '[{"name":"reload"}]' },
    { handlers: '{"load":"*"}' },
    { guests: '["monitor-*"]' },
    { advertise: "192.0.2.1" },
  ])("is accepted with %j", (more) => {
    expect(parseSettings({ ...config, ...more }, place).events).toHaveLength(1);
  });
});
