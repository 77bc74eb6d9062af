import { connect } from "node:net";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { text } from "node:stream/consumers";
import { setImmediate } from "node:timers/promises";
import { beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { query } from "../../../../lib/docker/api.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { containerStream, execute } from "../../../../lib/docker/exec.ts";
import { frameReader } from "../../../../lib/docker/frames.ts";
import { openInContainer, openWithFiles } from "../../../../lib/serf/open.ts";
import { FakeAgent } from "../../support/fakeAgent.ts";
import { EngineServer } from "../../support/engineServer.ts";
import { frame } from "../../support/fakeEngine/execs.ts";

let fake: EngineServer;

beforeEach(async () => {
  fake = await EngineServer.start();
});

test("sends values as JSON and archives unchanged, and parses JSON", async () => {
  fake.answers = {
    "POST /v1.41/a": { body: '{"Id":"1"}' },
    "PUT /v1.41/b": { body: "" },
  };
  expect(
    await clientEngine().client.request({ method: "POST", path: "/a", body: { x: "ä" } }),
  ).toEqual({ Id: "1" });
  await clientEngine().client.request({ method: "PUT", path: "/b", body: Buffer.from("tar") });
  expect(fake.asked).toEqual([
    { request: "POST /v1.41/a", type: "application/json", body: '{"x":"ä"}' },
    { request: "PUT /v1.41/b", type: "application/x-tar", body: "tar" },
  ]);
});

test.each([
  ["1.51", "1.51"],
  ["1.44", "1.44"],
  ["1.99", "1.53"],
  ["1.24", "1.41"],
  ["2.0", "1.41"],
  [undefined, "1.41"],
])(
  "with an engine of version %s uses version %s, and asks for it once",
  async (received, spoken) => {
    fake.apiVersion = received;
    fake.answers = { [`GET /v${spoken}/a`]: { body: "{}" }, [`GET /v${spoken}/b`]: { body: "{}" } };
    await clientEngine().client.request({ method: "GET", path: "/a" });
    await clientEngine().client.request({ method: "GET", path: "/b" });
    expect(fake.pings).toBe(1);
  },
);

test("sends no request to a web server that is no engine", async () => {
  fake.pingType = "text/html; charset=utf-8";
  fake.answers = { "GET /v1.41/a": { body: "{}" } };
  await expect(clientEngine().client.request({ method: "GET", path: "/a" })).rejects.toThrow(
    "a web server answers there",
  );
  expect(fake.asked).toEqual([]);
});

test("throws the engine's message, with the request and the status", async () => {
  fake.answers = { "POST /v1.41/a?x=1": { status: 409, body: '{"message":"name is taken"}' } };
  await expect(
    clientEngine().client.request({ method: "POST", path: "/a?x=1" }),
  ).rejects.toMatchObject({
    message: "POST /a: name is taken",
    status: 409,
  });
});

test("does not wait for ever", async () => {
  fake.answers = {};
  await expect(
    clientEngine().client.request({ method: "GET", path: "/a", timeout: 50 }),
  ).rejects.toThrow("GET /a: did not answer in time");
});

test("names an engine that cannot be reached", async () => {
  process.env["DOCKER_HOST"] = `unix://${join(fake.dir, "nowhere")}`;
  await expect(clientEngine().client.request({ method: "GET", path: "/a" })).rejects.toThrow(
    /^GET \/a: .*ENOENT/,
  );
});

test("query writes strings unchanged, and anything else as JSON", () => {
  expect(query({ all: "1", filters: { label: ["a=b"] } })).toBe(
    "all=1&filters=%7B%22label%22%3A%5B%22a%3Db%22%5D%7D",
  );
});

test("the frames of each stream are joined, even if they split a character", () => {
  const [first, second] = [Buffer.from("ä").subarray(0, 1), Buffer.from("ä").subarray(1)];
  const output = [frame(1, first), frame(2, Buffer.from("no")), frame(1, second)];
  const { stdout, stderr } = frameReader()(Buffer.concat(output));
  expect([stdout, stderr].map(String)).toEqual(["ä", "no"]);
});

test.each([
  ["returns what a program printed", 0],
  ["throws what a program that failed has said", 3],
])("execute %s", async (_, code) => {
  fake.answers = {
    "POST /v1.41/containers/c/exec": { body: '{"Id":"e"}' },
    "POST /v1.41/exec/e/start": {
      type: "application/vnd.docker.raw-stream",
      body: Buffer.concat([frame(1, Buffer.from("out")), frame(2, Buffer.from("err\n"))]),
    },
    "GET /v1.41/exec/e/json": { body: JSON.stringify({ ExitCode: code }) },
  };
  if (code === 0) expect(await execute(clientEngine(), "c", ["serf", "members"])).toBe("out");
  else
    await expect(execute(clientEngine(), "c", ["serf", "members"])).rejects.toThrow(
      "serf members in c: err",
    );
});

test("execute keeps only the end of an output that is longer than wanted", async () => {
  const frames = Array.from({ length: 100 }, () => frame(1, Buffer.alloc(30_000, "x")));
  fake.answers = {
    "POST /v1.41/containers/c/exec": { body: '{"Id":"e"}' },
    "POST /v1.41/exec/e/start": { body: Buffer.concat([...frames, frame(1, Buffer.from("end"))]) },
    "GET /v1.41/exec/e/json": { body: '{"ExitCode":0}' },
  };
  expect(await execute(clientEngine(), "c", ["check"], 10_000, 5)).toBe("xxend");
});

describe("containerStream", () => {
  const created = { "POST /v1.41/containers/c/exec": { status: 201, body: '{"Id":"e"}' } };

  function onUpgrade(program: (socket: Duplex) => void): void {
    fake.answers = created;
    fake.onUpgrade(program);
  }

  test("carries bytes both ways, however the engine splits them", async () => {
    onUpgrade((socket) => {
      socket.on("data", (chunk: Buffer) => {
        for (const byte of frame(1, Buffer.from(`<${chunk.toString()}>`))) {
          socket.write(Buffer.of(byte));
        }
      });
      socket.on("end", () => socket.end());
    });
    const stream = await containerStream(clientEngine(), "c", ["rpc"]);
    const answer = text(stream);
    stream.end("ask");
    expect(await answer).toContain("ask>");
    expect(fake.asked[0]!.body).toBe(
      '{"Cmd":["rpc"],"AttachStdin":true,"AttachStdout":true,"AttachStderr":true}',
    );
    expect(fake.asked.at(-1)!.request).toBe("POST /v1.41/exec/e/start");
  });

  test("uses the token that the program sends first, before any files", async () => {
    const agent = await FakeAgent.start();
    onUpgrade((socket) => {
      const output = [
        "file b25lCg== /etc/a b",
        "file  /etc/empty",
        "token secret",
        "tunnel: connected",
        "",
      ].join("\n");
      for (const byte of Buffer.from(output)) socket.write(frame(1, Buffer.of(byte)));
      const carrier = connect(agent.port);
      socket.pipe(carrier);
      carrier.on("data", (chunk: Buffer) => socket.write(frame(1, chunk)));
      carrier.on("end", () => socket.end());
    });
    const { rpc, files } = await openWithFiles(clientEngine(), "c", ["/etc"]);
    await rpc.close();
    expect(files).toEqual(
      new Map([
        ["/etc/a b", "one\n"],
        ["/etc/empty", ""],
      ]),
    );
    expect(fake.asked[0]!.body).toContain(',"rpc","/etc"]');
    expect(agent.requests.map(({ command, body }) => [command, body])).toEqual([
      ["handshake", { Version: 1 }],
      ["auth", { AuthKey: "secret" }],
    ]);
    await expect.poll(() => agent.connections).toBe(0);
    agent.stop();
  });

  test("reports only the reason why the program could not connect", async () => {
    const output = "token secret\ntunnel: failed: dial tcp 127.0.0.1:7373: connection refused\n";
    onUpgrade((socket) => socket.end(frame(1, Buffer.from(output))));
    await expect(openInContainer(clientEngine(), "c")).rejects.toThrow(/^connection refused$/);
  });

  test("does not wait for a token for ever", async () => {
    onUpgrade(() => undefined);
    // On a busy machine a short real timeout would already expire while the engine starts the program.
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    const opening = openInContainer(clientEngine(), "c", { timeout: 30_000 });
    while (vi.getTimerCount() === 0) await setImmediate();
    vi.advanceTimersByTime(30_000);
    await expect(opening).rejects.toThrow("connection timed out");
  });

  test("stays open after the time in which the engine must answer", async () => {
    onUpgrade((socket) => setTimeout(() => socket.end(frame(1, Buffer.from("late"))), 2200));
    expect(await text(await containerStream(clientEngine(), "c", ["rpc"], 2000))).toBe("late");
  });

  test("fails with the program's error output", async () => {
    onUpgrade((socket) => socket.end(frame(2, Buffer.from("nc: refused\n"))));
    await expect(text(await containerStream(clientEngine(), "c", ["rpc"]))).rejects.toThrow(
      "nc: refused",
    );
  });

  test("fails when the engine starts nothing, with its message if it has one", async () => {
    fake.answers = created;
    await expect(containerStream(clientEngine(), "c", ["rpc"], 50)).rejects.toThrow(
      "did not answer in time",
    );
    const refusal = { status: 409, body: '{"message":"c is paused"}' };
    fake.answers = { ...created, "POST /v1.41/exec/e/start": refusal };
    await expect(containerStream(clientEngine(), "c", ["rpc"])).rejects.toThrow(
      "/exec/e/start: c is paused",
    );
  });
});

test("the image list is read again if a concurrent removal breaks it, but not indefinitely", async () => {
  const message = "rpc error: code = NotFound desc = content digest sha256:0c: not found";
  const disturbed = { status: 500, body: JSON.stringify({ message }) };
  const list = () => clientEngine().client.request({ method: "GET", path: "/images/json" });
  fake.answers = { "GET /v1.41/images/json": disturbed };
  await expect(list()).rejects.toThrow(message);
  const before = fake.asked.length;
  const images = list();
  await vi.waitFor(() => expect(fake.asked.length).toBeGreaterThan(before), {
    interval: 5,
    timeout: 15_000,
  });
  fake.answers = { "GET /v1.41/images/json": { body: "[]" } };
  expect(await images).toEqual([]);
});
