import { expect, test } from "vitest";
import { settingsErrorsOf } from "../../support/settings.ts";

test.each([
  [true, 'metrics must be a map with port and address, but is "true"'],
  [{ port: 0 }, 'metrics.port must be a whole number from 1 to 65535, but is "0"'],
  [{ address: "10.0.0.1" }, "metrics.port must be a whole number from 1 to 65535, but is not set"],
  [
    { port: 1, address: "all" },
    'metrics.address must be an IPv4 address of the host, but is "all"',
  ],
  [{ port: 1, adress: "" }, "metrics.adress is not a setting; did you mean address?"],
  [
    { port: 7950 },
    "gossipPort and metrics.port both want TCP port 7950; choose another port for one of them",
  ],
])("%j is refused", (metrics, error) => {
  expect(settingsErrorsOf({ gossipPort: "7950", metrics: JSON.stringify(metrics) })).toEqual([
    error,
  ]);
});

test("Swarm services refuse metrics, but not the default", () => {
  const services = { swarm: "services", registry: "registry.example/serf" };
  expect(settingsErrorsOf({ ...services, metrics: "{}" })).toEqual([]);
  expect(settingsErrorsOf({ ...services, metrics: '{"port":9746}' })).toEqual([
    expect.stringMatching(
      /^metrics is set, but swarm is services, and only a seed that is a container/,
    ),
  ]);
});
