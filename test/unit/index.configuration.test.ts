// The keys of a stack's configuration that are no settings.
import * as pulumi from "@pulumi/pulumi";
import { mkdirSync, writeFileSync } from "node:fs";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { stackSettings } from "../../cli/stack/settings.ts";
import { stackCluster } from "../../components/runtime/cluster.ts";
import { withProviderEngine } from "../../components/planning/engine/providerEngine.ts";
import { deployedEngine } from "../../lib/cluster/state/recorded.ts";
import { providerEngine } from "../../lib/settings/providerEngine.ts";
import { writeContext } from "./support/dockerContext.ts";
import { declare, ofType, stateOf, types } from "./support/mocks.ts";
import { deploy, joinersIn } from "./support/program.ts";
import { settingsErrorsOf } from "./support/settings.ts";
import { temporaryFolder } from "./support/temporaryFolder.ts";

test("a key that Pulumi.yaml declares is the user's own, and any other gets advice", async () => {
  const before = process.cwd();
  onTestFinished(() => process.chdir(before));
  process.chdir(temporaryFolder());
  writeFileSync(
    "Pulumi.yaml",
    "config: { joiners: {}, greeting: {}, serf:zone: a, aws:colour: a }",
  );
  const config = { joiners: "-1", greeting: "a", zone: "b", colour: "c", max_unavailable: "1" };
  const { returned } = await declare(() => settingsErrorsOf(stackCluster().configuration.values), {
    config,
  });
  expect(returned).toEqual([
    expect.stringMatching(/^joiners must be/),
    expect.stringMatching(/^colour is not a setting; .* below `config:` in Pulumi.yaml/),
    "max_unavailable is not a setting; did you mean maxUnavailable?",
  ]);
});

test("the program reads the extended file, and names it in an error", async () => {
  const file = `${temporaryFolder()}/common.yaml`;
  writeFileSync(file, "config:\n  serf:joiners: 5\n");
  const { declared } = await deploy({ config: { extends: file } });
  expect(joinersIn(declared)).toHaveLength(5);
  writeFileSync(file, "config:\n  serf:joiners: -1\n");
  await expect(deploy({ config: { extends: file } })).rejects.toThrow(
    `in ${file}, joiners must be`,
  );
});

describe("docker:host and docker:context", () => {
  const [named, other] = ["tcp://named.example:2375", "ssh://other.example"];
  const socket = "unix:///run/user/docker.sock";
  let contextCerts: string;
  beforeEach(() => {
    const folder = temporaryFolder();
    vi.stubEnv("DOCKER_CONFIG", folder);
    vi.stubEnv("DOCKER_CONTEXT", "lab");
    writeContext(folder, "lab", other);
    contextCerts = writeContext(folder, "tls", named);
    mkdirSync(contextCerts, { recursive: true });
  });
  afterEach(() => vi.unstubAllEnvs());
  const onlyContext = (name: string) => ({ "docker:host": "", "docker:context": name });
  const provider = (outputs: object) => [types.provider, "default-engine", outputs] as const;
  const deployedOn = (outputs: object) =>
    stateOf([provider(outputs), [types.network, "network", {}]]);

  test("gives its engine to the provider", async () => {
    const { declared } = await deploy({ config: { "docker:host": named } });
    expect(ofType(declared, types.provider)["default-engine"]!.inputs).toMatchObject({
      host: named,
    });
  });

  test.each([
    { title: "a new stack", host: named },
    { title: "a refused first up", state: stateOf([provider({})]), host: named },
    {
      title: "another spelling",
      config: { "docker:host": "named.example" },
      state: deployedOn({ host: named }),
      host: named,
    },
    { title: "TLS", config: { "docker:certPath": "/tls" }, host: named, certPath: "/tls" },
    {
      title: "TLS that the environment had set",
      state: deployedOn({ host: named, certPath: "/tls" }),
      host: named,
      certPath: "/tls",
    },
    {
      title: "a local stack",
      state: deployedOn({}),
      warning: "runs on unix:///var/run/docker.sock",
    },
    {
      title: "a remote stack",
      state: deployedOn({ host: other }),
      host: other,
      warning: `runs on ${other}`,
    },
    {
      title: "an invalid value that was ignored",
      config: { "docker:host": "npipe://x" },
      state: deployedOn({}),
      warning: "is ignored",
    },
    {
      title: "dockerHost",
      config: { "serf:dockerHost": other },
      host: other,
      warning: "dockerHost is set",
    },
    {
      title: "engines",
      config: { "serf:engines": JSON.stringify([{ name: "a", host: other }]) },
      warning: "engines is set",
    },
    { title: "a context", config: onlyContext("lab"), host: other },
    { title: "a context and a host", config: { "docker:context": "lab" }, host: other },
    {
      title: "a stack that runs in its context",
      config: onlyContext("lab"),
      state: deployedOn({ host: other }),
      host: other,
    },
    {
      title: "a context that was ignored",
      config: onlyContext("lab"),
      state: deployedOn({}),
      warning: `To move it to ${other}, without its data, run \`npm stop -- --stack test\` and then`,
    },
    {
      title: "a context that was ignored for a host",
      config: { "docker:context": "lab", "docker:host": socket },
      state: deployedOn({ host: socket }),
      host: socket,
      warning: "docker:context is ignored",
    },
    {
      title: "a machine that lacks the stack's context",
      config: onlyContext("missing"),
      state: deployedOn({ host: other }),
      host: other,
      warning: "There is no Docker context missing",
    },
    {
      title: "a context and dockerHost",
      config: { ...onlyContext("missing"), "serf:dockerHost": named },
      host: named,
      warning: "ignores docker:context, because dockerHost is set",
    },
  ])("means the same to the program and the scripts with $title", async (row) => {
    const { state = [], host, certPath, warning } = row;
    const config = { "docker:host": named, ...row.config } as Record<string, string>;
    const warn = vi.spyOn(pulumi.log, "warn").mockResolvedValue(undefined);
    onTestFinished(() => warn.mockRestore());
    const keys = ["dockerHost", "dockerCertPath"];
    const program = async () => {
      const { values } = (await withProviderEngine(stackCluster())).configuration;
      return keys.map((key) => values[key]);
    };
    expect((await declare(program, { config, state })).returned).toEqual([host, certPath]);
    expect(warn.mock.calls).toEqual(warning ? [[expect.stringContaining(warning)]] : []);

    const printed = Object.entries(config).map(([key, value]) => [key, { value }] as const);
    const settings = await stackSettings(Object.fromEntries(printed)).withProviderEngine(() =>
      Promise.resolve(deployedEngine(state)),
    );
    expect(keys.map((key) => settings.textOf(key))).toEqual([host, certPath]);
  });

  const valuesFor = async (context: string) => {
    const configured = (key: string) => (key === "docker:context" ? context : undefined);
    return (await providerEngine(configured, () => Promise.resolve(undefined))).values;
  };

  test("a context brings its certificates", async () => {
    expect(await valuesFor("tls")).toEqual({ dockerHost: named, dockerCertPath: contextCerts });
  });

  test("the context default is the local socket, whichever context is current", async () => {
    vi.stubEnv("DOCKER_HOST", "");
    expect(await valuesFor("default")).toEqual({ dockerHost: "unix:///var/run/docker.sock" });
  });

  test("a new stack is refused if its context does not exist", async () => {
    await expect(deploy({ config: onlyContext("missing") })).rejects.toThrow(
      /^docker:context is "missing", which this machine cannot use\. .* dockerHost works on every machine/,
    );
  });

  test("is refused in a new stack if it is no address", async () => {
    await expect(deploy({ config: { "docker:host": "npipe://x" } })).rejects.toThrow(
      /^docker:host must be unix:.*, but is "npipe:\/\/x"\.$/,
    );
  });
});

test.runIf(process.platform === "linux").each([
  [{ protect: "true" }, 1],
  [{ protect: "true", hostAgentIn: "container" }, 0],
  [{ protect: "true", hostAgent: "false" }, 0],
  [{}, 0],
])("%j gets %i warnings of a host agent that a reboot ends", async (config, count) => {
  const warn = vi.spyOn(pulumi.log, "warn").mockResolvedValue(undefined);
  onTestFinished(() => warn.mockRestore());
  await deploy({ config });
  expect(warn.mock.calls.filter(([text]) => /reboot.*hostAgentIn/.test(text))).toHaveLength(count);
});
