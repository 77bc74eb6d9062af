import { expect, test } from "vitest";
import { parallelismOf, proxyConfig } from "../../../bench/rollout/swarm.ts";
import { proxyTemplate } from "../../../bench/rollout/web.ts";

test("Swarm's proxy differs from ours only in how it finds the servers", () => {
  const [ours] = proxyTemplate().split("{{");
  const config = proxyConfig(20);
  expect(config.slice(0, ours!.length)).toBe(ours);
  expect(config).toContain("\n  server-template web- 40 tasks.web:8000 resolvers engine");
  expect(config).not.toContain("{{");
});

test("Swarm updates a quarter of the replicas, and never 0, which would mean all", () => {
  expect([2, 20].map(parallelismOf)).toEqual([1, 5]);
});
