import { expect, test } from "vitest";
import { checkOptions } from "../../../../lib/apps/balancer/backends.ts";
import { configTemplate, configWithDns } from "../../../bench/apps/haproxyConfig.ts";

test.each([
  ["Compose and Swarm", configWithDns()],
  ["Serf's demo", configTemplate()],
])("the HAProxy of %s has our retries and health checks, and keeps old workers", (_, config) => {
  expect(config).toMatch(/^ +option redispatch 1$/m);
  expect(config).toMatch(/^ +retry-on conn-failure /m);
  expect(config.match(/^ +option httpchk$/gm)).toHaveLength(2);
  const serverLines = config.match(/^ +(servers|server-template) .*$/gm);
  expect(serverLines).toEqual(Array(2).fill(expect.stringContaining(checkOptions)));
  expect(config).not.toMatch(/^ +mworker-max-reloads/m);
});
