import * as pulumi from "@pulumi/pulumi";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { stackCluster } from "../../../../components/runtime/cluster.ts";
import {
  canNameEngineOffline,
  linkEngine,
} from "../../../../components/planning/engine/engineLink.ts";
import { isEngineReachable } from "../../../../components/planning/observe.ts";
import { selectEngines } from "../../../../lib/settings/settings.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";
import { declare, ofType, types } from "../../support/mocks.ts";

const isReachable = async (preview: boolean, host?: string) => {
  const [engine] = selectEngines(host === undefined ? {} : { dockerHost: host });
  const { returned } = await declare(() => isEngineReachable(engine), {
    preview,
  });
  return returned;
};

let warn: ReturnType<typeof vi.spyOn>;

beforeEach(() => {
  warn = vi.spyOn(pulumi.log, "warn").mockResolvedValue(undefined);
  // Differs from any engine that this machine may have.
  vi.stubEnv("DOCKER_HOST", "unix:///nonexistent/docker.sock");
});

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

describe("an unreachable engine", () => {
  test.each([
    ["DOCKER_HOST", undefined],
    ["dockerHost", "unix:///nonexistent/docker.sock"],
  ])("makes an `up` fail, with the reason, and that %s has chosen it", async (source, host) => {
    const failure = isReachable(false, host);
    await expect(failure).rejects.toThrow(pulumi.RunError);
    const error = `${source} is unix:///nonexistent/docker.sock, but no Docker engine answers there: `;
    await expect(failure).rejects.toThrow(new RegExp(`^${error}.*ENOENT`));
    expect(warn).not.toHaveBeenCalled();
  });

  test.each([
    ["unix:///nonexistent/docker.sock", "ENOENT"],
    ["tcp://127.0.0.1:9", "ECONNREFUSED"],
  ])("is a single warning in a preview: %s", async (host, reason) => {
    vi.stubEnv("DOCKER_HOST", host);
    expect(await isReachable(true)).toBe(false);
    expect(warn).toHaveBeenCalledExactlyOnceWith(
      expect.stringMatching(
        `^DOCKER_HOST is ${host}, but no Docker engine answers there: .*${reason}.*\nThe configuration is compared with the state alone`,
      ),
    );
  });
});

test("an offline preview does not contact the engine, and does not warn", async () => {
  vi.stubEnv("SERF_OFFLINE", "true");
  expect(await isReachable(true)).toBe(false);
  expect(warn).not.toHaveBeenCalled();
  // An `up` needs an engine in any case.
  await expect(isReachable(false)).rejects.toThrow(pulumi.RunError);
});

test("a responding engine counts as reachable", async () => {
  for (const preview of [true, false]) {
    const { returned } = await declare(() => isEngineReachable(new FakeEngine()), { preview });
    expect(returned).toBe(true);
  }
});

describe("the link to the engine", () => {
  const chosen = { host: "tcp://engine.example:2376", certPath: "/certs" };
  const linked = async (isOffline: boolean, engine: typeof chosen | undefined) => {
    const { declared } = await declare(
      () => linkEngine(stackCluster(), engine, isOffline).transforms?.length,
    );
    return ofType(declared, types.provider)["default-engine"]!.inputs;
  };

  test.each([
    [false, chosen, chosen],
    [false, undefined, { host: "unix:///nonexistent/docker.sock" }],
    // One that contacts no engine, whatever is chosen.
    [true, chosen, { host: "ssh://offline.invalid" }],
    [true, undefined, { host: "ssh://offline.invalid" }],
  ])("offline: %s, chosen: %j, it is a provider for %j", async (isOffline, engine, expected) => {
    expect(await linked(isOffline, engine)).toMatchObject(expected);
  });

  test.each([
    ["ssh://me@edge.example", true],
    ["tcp://edge.example:2376", false],
    [undefined, false],
  ])("offline it may name %s: %s", (dockerHost, isNamed) => {
    expect(canNameEngineOffline({ dockerHost, engines: [] })).toBe(isNamed);
  });

  /** A resource's inputs and options after the transformation. */
  const transformed = async (isOffline: boolean, type: string, props: object, opts = {}) => {
    let result: { props: unknown; opts: unknown } | undefined;
    await declare(() => {
      const [transform] = linkEngine(stackCluster(), chosen, isOffline).transforms!;
      const args = { type, props, opts, name: "x", custom: true };
      result = transform!(args) as typeof result;
    });
    return result;
  };
  const command = { create: "true", environment: { OWN: "1" } };

  test("passes the chosen engine to commands, and changes nothing else", async () => {
    expect(await transformed(false, types.command, command)).toMatchObject({
      props: { create: "true", environment: { OWN: "1", DOCKER_HOST: chosen.host } },
    });
    expect(await transformed(false, types.container, {})).toBeUndefined();
  });

  test("offline, a command still ignores the changes that it names itself", async () => {
    const result = await transformed(true, types.command, command, { ignoreChanges: ["stdin"] });
    expect(result?.opts).toEqual({ ignoreChanges: expect.arrayContaining(["stdin"]) as string[] });
  });

  test("offline, another engine is not a change of a command", async () => {
    expect(await transformed(true, types.command, command)).toEqual({
      props: command,
      opts: { ignoreChanges: expect.arrayContaining(["environment.DOCKER_HOST"]) as string[] },
    });
  });
});
