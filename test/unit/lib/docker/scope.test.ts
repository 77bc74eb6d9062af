import { expect, test, vi } from "vitest";
import { chosenEngine } from "../../../../lib/docker/context.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import {
  currentEngine,
  onEach,
  onEngine,
  removedFrom,
  withMainEngine,
} from "../../../../lib/docker/scope.ts";
import { pause } from "../../../../lib/host/run.ts";

const [a, b] = [
  { name: "a", host: "tcp://10.0.0.1:2376", certPath: "/certs/a" },
  { name: "b", host: "unix:///run/b.sock" },
];

test("work scoped to an engine uses that engine, also after an await", async () => {
  const found = await onEach([a, b], async () => {
    await pause(1);
    return [chosenEngine(), environmentOf(engine)["DOCKER_CERT_PATH"]];
  });
  expect(found).toEqual([
    [{ host: a.host, source: "The engine a", certPath: "/certs/a" }, "/certs/a"],
    [{ host: b.host, source: "The engine b" }, ""],
  ]);
});

test("work without an engine uses the process's engine, also when nested in other work", async () => {
  expect(clientEngine()).toBe(undefined);
  expect(environmentOf(clientEngine())).toBe(process.env);
  expect(onEngine(a, () => onEngine(undefined, currentEngine))).toBe(undefined);
  expect(await onEach([], () => Promise.resolve(engine))).toEqual([undefined]);
});

test("a cluster's engine takes precedence over the environment's, and leaves that alone", async () => {
  vi.stubEnv("DOCKER_HOST", "tcp://environment.example:2375");
  const main = { host: "tcp://a.example:2376" };
  const found = await withMainEngine(main, async () => {
    await pause(1);
    return [chosenEngine(), onEngine(b, chosenEngine), onEngine(undefined, chosenEngine)];
  });
  expect(found.map((item) => item?.host)).toEqual([main.host, b.host, main.host]);
  expect(chosenEngine()?.host).toBe("tcp://environment.example:2375");
});

test("an engine counts as removed when neither its name nor its address is listed", () => {
  const c = { name: "c", host: "tcp://c:2375" };
  expect(removedFrom([a, b, c], [a, b])).toEqual([c]);
  expect(removedFrom([a, b], [a, b, c])).toEqual([]);
  expect(removedFrom([a, b], [a, { ...b, name: "renamed" }])).toEqual([]);
  expect(removedFrom([a, b], [a, { ...b, host: "tcp://moved:2375" }])).toEqual([]);
});
