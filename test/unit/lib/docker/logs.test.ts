import { beforeEach, expect, test } from "vitest";
import { describeLogTail, taskLog, withoutStackFrames } from "../../../../lib/docker/logs.ts";
import { FakeEngine, refusal } from "../../support/fakeEngine.ts";
import { frame } from "../../support/fakeEngine/execs.ts";

let engine: FakeEngine;

beforeEach(() => {
  engine = new FakeEngine();
});

/** A log with these entries, each of standard output (1) or standard error (2). */
function logOf(...entries: readonly [stream: 1 | 2, text: string][]): () => Buffer {
  return () => Buffer.concat(entries.map(([stream, text]) => frame(stream, Buffer.from(text))));
}

/** Adds the container `c`, with these files in a folder. */
function addContainerWith(folder: string, files: Readonly<Record<string, string>>): void {
  engine.addContainer("c", { volumes: { [folder]: "files" } });
  for (const [name, content] of Object.entries(files))
    engine.addVolume("files").files.set(name, { content });
}

test("a tail has no secret of its container, even one that begins before it or spans entries", async () => {
  addContainerWith("/run/secrets", { password: "open sesame" });
  engine.answers["GET /containers/c/logs"] = logOf(
    [1, "sesame\n"],
    [1, "tried open "],
    [2, "failed\n"],
    [1, "sesame"],
  );
  expect(await describeLogTail(engine, "c")).toBe(
    "Its log ends:\n  [secret]\n  tried [secret]\n  failed",
  );
  expect(engine.requests).toContain("GET /containers/c/logs?stdout=1&stderr=1&tail=200");
});

test("a member's tail has neither its gossip keys nor its token", async () => {
  addContainerWith("/etc/serf/config", {
    keyring: '["a2V5+b25l/A==","a2V5LXR3bw=="]\n',
    "rpc-token": "0123abcd",
    "web.json": '{"tags":{"role":"web"}}',
  });
  engine.answers["GET /containers/c/logs"] = logOf([
    1,
    "role web, AUTH=0123abcd, a2V5+b25l/A== and a2V5LXR3bw==\n",
  ]);
  expect(await describeLogTail(engine, "c")).toContain(
    "role web, AUTH=[secret], [secret] and [secret]",
  );
});

test.each([
  [404, "shown if the container has no secrets", true],
  [500, "withheld if its secrets cannot be read", false],
])("after status %i a tail is %s", async (status, _, isShown) => {
  engine.addContainer("c", { log: "open sesame\n" });
  engine.answers["GET /containers/c/archive"] = refusal(status, "the reason");
  const tail = await describeLogTail(engine, "c");
  expect(tail.includes("open sesame")).toBe(isShown);
  expect(tail.includes("the reason")).toBe(!isShown);
});

test("a task's log has none of the given secrets", async () => {
  engine.answers["GET /tasks/t/logs"] = logOf([2, "key: two\n"]);
  expect(await taskLog(engine, "t", 5, ["one\ntwo"])).toBe("key: [secret]");
  expect(engine.requests).toEqual(["GET /tasks/t/logs?stdout=1&stderr=1&tail=5"]);
});

test("a log's tail has the error, and only the first frame of its stack trace", () => {
  const frames = Array.from({ length: 20 }, (_, index) => `    at f${index} (node:internal:1:2)`);
  const log = ["Error: Cannot find module 'pg'", ...frames, "Node.js v24"].join("\n");
  expect(withoutStackFrames(log)).toBe(
    `Error: Cannot find module 'pg'\n${frames[0]!}\nNode.js v24`,
  );
});
