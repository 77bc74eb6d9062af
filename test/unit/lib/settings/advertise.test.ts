import { expect, test } from "vitest";
import { unknownString } from "../../../../lib/naming/resourceTypes.ts";
import { newKey } from "../../../../lib/serf/keyring.ts";
import { advertiseWarnings } from "../../../../lib/settings/advertiseRules.ts";
import { parseSettings } from "../../../../lib/settings/settings.ts";
import { randomNumbers } from "../../../support/random.ts";
import { place, settingsErrorsOf } from "../../support/settings.ts";

const advertise = "192.0.2.10";
const shared = { advertise, gossipKey: newKey() };
const peers = (...entries: unknown[]) => ({ peers: JSON.stringify(entries) });
const workload = { image: "nginx", port: 80 };
const web = (group: object) => ({
  groups: JSON.stringify({ web: { count: 1, workload, ...group } }),
});
const registry = "registry.example/serf";

test("advertise decides the addresses and ports that have their defaults", () => {
  expect(parseSettings({ advertise }, place)).toMatchObject({
    publishAddress: advertise,
    gossipPort: 25_000,
    hostAgentPort: 25_001,
  });
  const given = {
    advertise,
    publishAddress: "10.0.0.5",
    gossipPort: "7946",
    hostAgentPort: "7947",
  };
  expect(parseSettings(given, place)).toMatchObject({
    publishAddress: "10.0.0.5",
    gossipPort: 7946,
    hostAgentPort: 7947,
  });
});

test.each([
  [
    { advertise: "127.0.0.1", ...peers("192.0.2.11:7946") },
    /^advertise must be .* other than loopback.*, but is "127.0.0.1"/,
  ],
  [{ advertise: "0.0.0.0" }, /^advertise must be .*, but is "0.0.0.0"/],
  [{ advertise: "host.example" }, /^advertise must be an IPv4.*, but is "host.example"/],
  [{ advertise: "172.30.0.1" }, /^advertise is 172.30.0.1, .* subnet 172.30.0.0\/24/],
  [
    { advertise, publishAddress: "127.0.0.2" },
    /^publishAddress is 127.0.0.2, but advertise is set/,
  ],
  [{ advertise, advertisePorts: "25000" }, /^advertisePorts must be FIRST-LAST.*, but is "25000"/],
  [{ advertise, advertisePorts: "80-90" }, /^advertisePorts must be .* 1024.*, but is "80-90"/],
  [{ advertise, gossipPort: "946" }, /^gossipPort is 946, .* 1024/],
  [peers("192.0.2.11:7946"), /^peers is set, but advertise is not/, { gossipKey: newKey() }],
  [
    { advertise, ...peers("192.0.2.11:7946") },
    /^peers is set, but gossipKey is not.* --secret gossipKey/,
  ],
  [{ ...shared, ...peers("192.0.2.11") }, /^peers\[0\] must be .*HOST:PORT.*, but is "192.0.2.11"/],
  [
    { ...shared, ...peers("a.example:1", "localhost:7946") },
    /^peers\[1\] must be .*not loopback.*, but is "localhost:7946"/,
  ],
  [{ ...shared, ...peers("127.0.0.1:7946") }, /^peers\[0\] must be .*, but is "127.0.0.1:7946"/],
  [{ encryptGossip: "false" }, /^encryptGossip is false, but advertise is not set/],
  [{ ...shared, encryptGossip: "false" }, /^encryptGossip is false, but gossipKey is set/],
  [{ advertise, swarm: "services", registry }, /^advertise is "192.0.2.10", but swarm is services/],
  [
    { advertise, engines: '[{"name":"a","host":"ssh://a"}]', registry },
    /^advertise is "192.0.2.10", but engines are set/,
  ],
  [
    { advertise, ...web({ tags: { endpoint: "mine" } }) },
    /^groups.web.tags and tags have endpoint/,
  ],
  [
    { advertise, ...web({ tags: { long: "x".repeat(480) } }) },
    /^groups.web.tags and tags take \d+ bytes with the tag endpoint/,
  ],
] as [Record<string, string>, RegExp, object?][])(
  "%j gets one error",
  (values, error, more = {}) => {
    expect(settingsErrorsOf({ ...values, ...more })).toEqual([expect.stringMatching(error)]);
  },
);

test("peers and the key may be outputs that a preview does not know", () => {
  expect(settingsErrorsOf({ advertise, ...peers(unknownString) }, { hasUnknownKey: true })).toEqual(
    [],
  );
});

test("an accepted peer has one host and a valid port, and cannot be taken for an option", () => {
  const random = randomNumbers(89);
  const parts = [
    "a",
    "b.example",
    "192.0.2.1",
    "127.0.0.1",
    "256",
    ":",
    ":",
    ":7946",
    ":0",
    "65536",
    "-",
    " ",
    "\n",
    "/",
    ".",
  ];
  let accepted = 0;
  for (let round = 0; round < 500; round++) {
    const text = Array.from(
      { length: 1 + Math.floor(random() * 3) },
      () => parts[Math.floor(random() * parts.length)],
    ).join("");
    if (settingsErrorsOf({ ...shared, ...peers(text) }).length > 0) continue;
    accepted++;
    const { hostname, port } = new URL(`serf://${text}`);
    expect(`${hostname}:${Number(port)}`).toBe(text);
    expect(text).not.toMatch(/^-|^127\.0\.0\.1:|:0$/);
  }
  expect(accepted).toBeGreaterThan(5);
});

test("only a publishAddress beyond loopback without advertise gets a warning", () => {
  const warningsFor = (values: Record<string, string>) =>
    advertiseWarnings(parseSettings(values, place));
  expect(warningsFor({ publishAddress: advertise })).toEqual([
    expect.stringContaining(`advertise ${advertise}`),
  ]);
  expect(warningsFor({})).toEqual([]);
  expect(warningsFor({ advertise, publishAddress: "0.0.0.0" })).toEqual([]);
});
