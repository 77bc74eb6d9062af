import { expect, test } from "vitest";
import { baseImageProvider, isUnreachable } from "../../../../../cli/setup/parts/baseImages.ts";
import type { Engine } from "../../../../../lib/docker/engine.ts";

const daemon = "docker pull busybox: Error response from daemon:";
const registry = '"https://registry.example/v2/"';

test.each([
  `${daemon} Get ${registry}: dial tcp: lookup registry.example on 192.0.2.53:53: no such host`,
  `${daemon} Get https://registry.example/v2/: net/http: request canceled (Client.Timeout exceeded)`,
  `${daemon} Get ${registry}: Forbidden`,
  `${daemon} failed to resolve reference: failed to do request: Head ${registry}: dial tcp: i/o timeout`,
  `${daemon} error parsing HTTP 403 response body: invalid character '<'`,
  "docker pull busybox: did not answer in time",
])("setup falls back after %s", (message) => {
  expect(isUnreachable(message)).toBe(true);
});

test.each([
  `${daemon} toomanyrequests: You have reached your pull rate limit.`,
  `${daemon} Head ${registry}: unauthorized: incorrect username or password`,
  `${daemon} Get ${registry}: received unexpected HTTP status: 503 Service Unavailable`,
  "docker pull busybox: error getting credentials - err: exit status 1, out: ``",
  "docker pull busybox: failed to register layer: no space left on device",
])("setup fails after %s", (message) => {
  expect(isUnreachable(message)).toBe(false);
});

test("setup does not need the images that a stack's settings replace", async () => {
  const empty = { client: { request: () => Promise.resolve([]) } } as unknown as Engine;
  expect(await baseImageProvider(empty).find()).toBeUndefined();
  expect(await baseImageProvider(empty, ["builderImage", "runtimeImage"]).find()).toEqual({
    tools: [],
    env: {},
  });
  const partly = baseImageProvider(empty, ["runtimeImage"]);
  expect(await partly.find()).toBeUndefined();
  expect(partly.missing()).toContain("docker pull golang");
  expect(partly.missing()).not.toContain("busybox");
});
