import { buffer } from "node:stream/consumers";
import { pack } from "tar-stream";
import { beforeEach, expect, test } from "vitest";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { describeLogTail, taskLog, withoutStackFrames } from "../../../../lib/docker/logs.ts";
import { FakeEngine, frame } from "../../support/fakeEngine.ts";

let fake: FakeEngine;

beforeEach(async () => {
  fake = await FakeEngine.start();
});

const secretsRequest = "GET /v1.41/containers/c/archive?path=%2Frun%2Fsecrets";
const agentRequest = "GET /v1.41/containers/c/archive?path=%2Fetc%2Fserf%2Fconfig";
const absent = { status: 404, body: "{}" };
const logRequest = "GET /v1.41/containers/c/logs?stdout=1&stderr=1&tail=200";

/** A log with these entries, each of standard output (1) or standard error (2). */
function logOf(...entries: readonly [stream: 1 | 2, text: string][]) {
  const frames = entries.map(([stream, text]) => frame(stream, Buffer.from(text)));
  return { type: "application/vnd.docker.raw-stream", body: Buffer.concat(frames) };
}

test("a tail has no secret of its container, even one that begins before it or spans entries", async () => {
  const archive = pack();
  archive.entry({ name: "secrets/password" }, "open sesame");
  archive.finalize();
  fake.answers = {
    [secretsRequest]: { type: "application/x-tar", body: await buffer(archive) },
    [agentRequest]: absent,
    [logRequest]: logOf([1, "sesame\n"], [1, "tried open "], [2, "failed\n"], [1, "sesame"]),
  };
  expect(await describeLogTail(clientEngine(), "c")).toBe(
    "Its log ends:\n  [secret]\n  tried [secret]\n  failed",
  );
});

test("a member's tail has neither its gossip keys nor its token", async () => {
  const archive = pack();
  archive.entry({ name: "config/keyring" }, '["a2V5+b25l/A==","a2V5LXR3bw=="]\n');
  archive.entry({ name: "config/rpc-token" }, "0123abcd");
  archive.entry({ name: "config/web.json" }, '{"tags":{"role":"web"}}');
  archive.finalize();
  fake.answers = {
    [secretsRequest]: absent,
    [agentRequest]: { type: "application/x-tar", body: await buffer(archive) },
    [logRequest]: logOf([1, "role web, AUTH=0123abcd, a2V5+b25l/A== and a2V5LXR3bw==\n"]),
  };
  expect(await describeLogTail(clientEngine(), "c")).toContain(
    "role web, AUTH=[secret], [secret] and [secret]",
  );
});

test.each([
  [404, "shown if the container has no secrets", true],
  [500, "withheld if its secrets cannot be read", false],
])("after status %i a tail is %s", async (status, _, isShown) => {
  fake.answers = {
    [secretsRequest]: { status, body: '{"message":"the reason"}' },
    [agentRequest]: absent,
    [logRequest]: logOf([1, "open sesame\n"]),
  };
  const tail = await describeLogTail(clientEngine(), "c");
  expect(tail.includes("open sesame")).toBe(isShown);
  expect(tail.includes("the reason")).toBe(!isShown);
});

test("a task's log has none of the given secrets", async () => {
  fake.answers = { "GET /v1.41/tasks/t/logs?stdout=1&stderr=1&tail=5": logOf([2, "key: two\n"]) };
  expect(await taskLog(clientEngine(), "t", 5, ["one\ntwo"])).toBe("key: [secret]");
});

test("a log's tail has the error, and only the first frame of its stack trace", () => {
  const frames = Array.from({ length: 20 }, (_, index) => `    at f${index} (node:internal:1:2)`);
  const log = ["Error: Cannot find module 'pg'", ...frames, "Node.js v24"].join("\n");
  expect(withoutStackFrames(log)).toBe(
    `Error: Cannot find module 'pg'\n${frames[0]!}\nNode.js v24`,
  );
});
