import { expect, test } from "vitest";
import {
  type EngineInfo,
  engineInfo,
  engineTime,
  remoteEngineReason,
} from "../../../../lib/docker/engineInfo.ts";
import { FakeEngine, refusal } from "../../support/fakeEngine.ts";
import { facts } from "../../support/inventory.ts";
import { engineAt } from "../../../../lib/docker/engine.ts";

const engine: EngineInfo = { ...facts, bridges: ["docker0", "br-0123456789ab"] };
const host = { ...facts, interfaces: ["lo", ...engine.bridges] };

const why = (
  received: Partial<EngineInfo>,
  isListening?: boolean,
  seen: Partial<typeof host> = {},
) => remoteEngineReason({ ...engine, ...received }, { ...host, ...seen }, isListening);

test("an engine on this host is recognized, even if sockets cannot be inspected", () => {
  expect(why({}, true)).toBeUndefined();
  expect(why({})).toBeUndefined();
  expect(why({ bridges: [] }, true)).toBeUndefined();
});

test("the engines of Docker Desktop and of a forwarded socket are on another host", () => {
  const desktop = { name: "docker-desktop", kernel: "6.6.0", system: "Docker Desktop" };
  const sentence = "runs on another host, docker-desktop (Docker Desktop, kernel 6.6.0)";
  expect(why(desktop, true)).toBe(sentence);
  expect(why({ kernel: "5.10.0" }, true)).toContain("another host, here (Debian");
});

test("a rootless engine has its own network", () => {
  expect(why({ isRootless: true }, true)).toContain("rootless");
});

test("an engine in another network namespace has its sockets and bridges there", () => {
  const elsewhere = "runs in another network namespace";
  expect(why({}, false)).toBe(elsewhere);
  expect(why({}, undefined, { interfaces: ["lo", "eth0"] })).toBe(elsewhere);
  // Each namespace may have a docker0 of its own.
  expect(why({}, true, { interfaces: ["lo", "docker0"] })).toBe(elsewhere);
});

test("a bridge that is being created or removed does not change the result", () => {
  expect(why({ bridges: [...engine.bridges, "br-ba9876543210"] }, true)).toBeUndefined();
});

test("the engine's time is requested again after a failure, so that a retry can succeed", async () => {
  const busy = new FakeEngine();
  busy.answers["GET /info"] = refusal(500, "busy");
  await expect(engineTime(busy)).rejects.toThrow("busy");
  delete busy.answers["GET /info"];
  expect(await engineTime(busy)).toBeGreaterThan(0);
});

test("an engine that wakes up gets ten seconds, and the time that it has cached does not last", async () => {
  const asleep = new FakeEngine();
  const timeouts: (number | undefined)[] = [];
  const client = {
    ...asleep.client,
    async request(request: Parameters<typeof asleep.client.request>[0]) {
      const answer = await asleep.client.request(request);
      const isCached = timeouts.push(request.timeout) <= 2 && request.path === "/info";
      return isCached ? { ...(answer as object), SystemTime: "2020-01-01T00:00:00Z" } : answer;
    },
  };
  const desktop = { ...engineAt({ host: "unix:///desktop.sock" }, "The context"), client };
  await engineInfo(desktop);
  expect(Math.min(...timeouts.map(Number))).toBeGreaterThan(10_000);
  expect(Date.now() - (await engineTime(desktop))).toBeLessThan(1000);
});
