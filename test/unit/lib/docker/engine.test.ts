import { afterEach, expect, test, vi } from "vitest";
import {
  clientEngine,
  engineAt,
  engineNamed,
  environmentFor,
  listOnEach,
  noAnswerMessage,
  pingEngine,
  runDocker,
} from "../../../../lib/docker/engine.ts";
import { pause } from "../../../../lib/system/run.ts";
import { onlyEngine } from "../../support/engines.ts";
import { fakeClients } from "../../support/fakeClient.ts";
import { EngineServer } from "../../support/engineServer.ts";

const a = engineAt({ host: "tcp://a.example:2376", certPath: "/certs/a" }, "The engine a", "a");
const b = engineAt({ host: "unix:///nonexistent/b.sock" }, "The engine b", "b");

afterEach(() => vi.unstubAllEnvs());

test("a request goes to the engine that was passed, whichever the environment selects", async () => {
  const start = async (Version: string) => {
    const server = await EngineServer.start();
    server.answers = { "GET /v1.41/version": { body: JSON.stringify({ Version }) } };
    return engineAt({ host: `unix://${server.dir}/socket` }, "dockerHost");
  };
  const [first, second] = [await start("27.0.0"), await start("28.0.0")];
  await start("29.0.0");
  expect([await pingEngine(first), await pingEngine(second)]).toEqual(["27.0.0", "28.0.0"]);
  expect(await pingEngine(clientEngine())).toBe("29.0.0");
});

test("the client's engine is the environment's, or else the local socket", () => {
  vi.stubEnv("DOCKER_HOST", "tcp://environment.example");
  const address = { host: "tcp://environment.example:2375" };
  expect(clientEngine()).toMatchObject({ name: undefined, address, source: "DOCKER_HOST" });
  expect(environmentFor(clientEngine())).toEqual(process.env);
  vi.stubEnv("DOCKER_HOST", "");
  expect(clientEngine()).toMatchObject({ address: onlyEngine.address, source: undefined });
});

test("a child process gets the passed engine with its TLS, and this process keeps its own", () => {
  vi.stubEnv("DOCKER_HOST", "tcp://environment.example:2376");
  vi.stubEnv("DOCKER_CERT_PATH", "/certs/environment");
  vi.stubEnv("DOCKER_TLS_VERIFY", "1");
  expect(environmentFor(a)).toMatchObject({
    DOCKER_HOST: a.address.host,
    DOCKER_CERT_PATH: "/certs/a",
    DOCKER_TLS_VERIFY: "1",
  });
  expect(environmentFor(b)).toMatchObject({
    DOCKER_HOST: b.address.host,
    DOCKER_CERT_PATH: "",
    DOCKER_TLS_VERIFY: "",
  });
  expect(clientEngine().address.host).toBe("tcp://environment.example:2376");
});

test("the docker client runs on the engine that was passed", async () => {
  fakeClients({ version: "29.0.0", build: 'printf %s "$DOCKER_HOST"' });
  expect(await runDocker(b, ["build"])).toBe(b.address.host);
});

test("the lists of several engines are joined in the order of the engines", async () => {
  const listed = await listOnEach([a, b], async ({ name }) => {
    if (name === "a") await pause(5);
    return [
      [name, 1],
      [name, 2],
    ];
  });
  expect(listed).toEqual([
    ["a", 1],
    ["a", 2],
    ["b", 1],
    ["b", 2],
  ]);
});

test("an engine is found by its name, and no other takes the place of a missing one", () => {
  expect(engineNamed([a, b], "b")).toBe(b);
  expect(engineNamed([onlyEngine], undefined)).toBe(onlyEngine);
  expect(() => engineNamed([a, b], "c")).toThrow("no engine named c");
  expect(() => engineNamed([a, b], undefined)).toThrow("no engine named");
});

test("the message about an engine that does not answer says what selected it", () => {
  const error = new Error("refused");
  expect(noAnswerMessage(a, error)).toMatch(/^The engine a is tcp:\/\/a\.example:2376, .*refused$/);
  expect(noAnswerMessage(onlyEngine, error)).toContain("the local socket");
});
