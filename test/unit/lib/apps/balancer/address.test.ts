import { expect, test } from "vitest";
import { balancerAddress } from "../../../../../lib/apps/balancer/address.ts";
import { parseBalancer } from "../../../../../lib/settings/apps/balancer.ts";

function urlOf(values: object, engine = "unix:///run/docker.sock"): string | undefined {
  const balancer = parseBalancer({ ...values }, expect.unreachable);
  return balancerAddress({ balancer }, engine)?.url;
}

test("the balancer's URL points to its engine", () => {
  const all = "0.0.0.0";
  expect(urlOf({ port: 8080 }, "ssh://ops@vm.example")).toBe("http://127.0.0.1:8080");
  expect(urlOf({ address: all }, "ssh://ops@vm.example")).toBe("http://vm.example:8080");
  expect(urlOf({ address: all }, "tcp://[fd00::1]:2376")).toBe("http://[fd00::1]:8080");
  expect(urlOf({ address: all }, "unix:///run/docker.sock")).toBe("http://127.0.0.1:8080");
  expect(urlOf({ address: "::" }, "ssh://ops@vm.example")).toBe("http://vm.example:8080");
  expect(urlOf({ tls: { port: 443, certificate: "site" } })).toBe("https://127.0.0.1");
});
