import { describe, expect, test } from "vitest";
import { settingsErrorsOf } from "../../support/settings.ts";

test("a stack's name that Serf or Docker would refuse is refused", () => {
  expect(settingsErrorsOf({}, { stack: "Dev_1" })[0]).toMatch(
    /the stack's name must .*, but is "Dev_1"/,
  );
  expect(settingsErrorsOf({}, { stack: "a".repeat(41) })).toHaveLength(1);
});

describe("settings that contradict each other", () => {
  test("too many joiners for the subnet, with a subnet that is large enough", () => {
    expect(settingsErrorsOf({ joiners: "300" })[0]).toMatch(
      /joiners is 300, but subnet 172\.30\.0\.0\/24 has room for 221; choose a subnet of \/23 or larger/,
    );
    expect(settingsErrorsOf({ joiners: "1000", subnet: "172.28.0.0/21" })).toEqual([]);
  });

  test("a process where none can be started, with the reason", () => {
    const process = { hostAgentIn: "process" };
    expect(settingsErrorsOf(process)).toEqual([]);
    expect(settingsErrorsOf(process, { platform: "darwin" })[0]).toMatch(
      /hostAgentIn is process, but on darwin .*; run `pulumi config set hostAgentIn auto`/,
    );
    expect(settingsErrorsOf({ ...process, dockerHost: "ssh://me@there" })[0]).toMatch(
      /hostAgentIn is process, but the engine is at ssh:\/\/me@there, where no process can/,
    );
    expect(settingsErrorsOf(process, { engine: { host: "tcp://there:2376" } })).toEqual([
      expect.stringContaining(
        "hostAgentIn is process, but the engine is at tcp://there:2376, where no process can be started",
      ),
    ]);
    expect(settingsErrorsOf(process, { elsewhere: "runs on another host" })[0]).toMatch(
      /hostAgentIn is process, but the engine at unix:\S+ runs on another host, where no process can/,
    );
  });

  test("tuneKernel for an engine on another host", () => {
    const tune = { tuneKernel: "true" };
    expect(settingsErrorsOf(tune)).toEqual([]);
    const elsewhere = { elsewhere: "runs on another host" };
    expect(settingsErrorsOf(tune, elsewhere)[0]).toContain("tuneKernel is true");
    expect(settingsErrorsOf({ ...tune, dockerHost: "ssh://there" })).toHaveLength(1);
  });

  test("the seed's port on all addresses, and the same port of the host agent", () => {
    const all = { publishAddress: "0.0.0.0" };
    expect(settingsErrorsOf(all)[0]).toMatch(
      /^gossipPort and hostAgentPort are both 7946, but publishAddress is 0\.0\.0\.0, .*hostAgentPort 7947`$/,
    );
    expect(settingsErrorsOf({ publishAddress: "172.30.0.1" })).toHaveLength(1);
    expect(settingsErrorsOf({ ...all, hostAgentPort: "7947" })).toEqual([]);
    expect(settingsErrorsOf({ ...all, hostAgent: "false" })).toEqual([]);
    expect(settingsErrorsOf({ ...all, gossipPort: "auto" }, { recorded: {} })).toEqual([]);
  });

  test("a network from which no client could reach the app", () => {
    const errors = (app: object, more: object = {}) =>
      settingsErrorsOf({
        groups: JSON.stringify({ web: { count: 1, app: { image: "x", network: "shop", ...app } } }),
        ...more,
      });
    expect(errors({ port: 80 })).toEqual([
      expect.stringMatching(
        /^groups\.web\.app\.network is shop, but there is no balancer, .* balancer\.port 8080`$/,
      ),
    ]);
    expect(errors({})).toEqual([]);
    expect(errors({ port: 80 }, { balancer: JSON.stringify({ port: 80 }) })).toEqual([]);
  });

  test("a port of the balancer that the cluster takes itself", () => {
    const groups = JSON.stringify({ web: { count: 1, app: { image: "nginx:1", port: 80 } } });
    const balancer = (port: number) => ({ groups, balancer: JSON.stringify({ port }) });
    expect(settingsErrorsOf(balancer(7946))).toEqual([
      "gossipPort and balancer.port both want TCP port 7946; choose another port for one of them",
    ]);
    expect(settingsErrorsOf(balancer(7373))).toEqual([
      "rpcPort and balancer.port both want TCP port 7373; choose another port for one of them",
    ]);
    expect(settingsErrorsOf({ ...balancer(7373), hostAgent: "false" })).toEqual([]);
  });

  test("a TCP port of an app that the balancer takes itself", () => {
    const group = (tcp: number) => ({ count: 1, app: { image: "db:1", port: 5432, tcp } });
    const groups = JSON.stringify({ a: group(80), b: group(8404) });
    expect(
      settingsErrorsOf({ groups, balancer: JSON.stringify({ port: 80, stats: 8404 }) }),
    ).toEqual([
      expect.stringMatching(/^balancer.port and groups.a.app.tcp both want TCP port 80;/),
      expect.stringMatching(/^balancer.stats and groups.b.app.tcp both want TCP port 8404;/),
    ]);
  });

  test("a port that the agents' user cannot bind in a container", () => {
    expect(settingsErrorsOf({ rpcPort: "80", hostAgentIn: "container" })[0]).toContain(
      "rpcPort is 80, but",
    );
    expect(settingsErrorsOf({ rpcPort: "80" })).toEqual([]);
  });

  test("certificates for an engine that is not reached over TCP", () => {
    expect(settingsErrorsOf({ dockerCertPath: "/certs" })[0]).toMatch(
      /dockerCertPath is "\/certs", but dockerHost is "", and only a tcp:\/\/ engine/,
    );
    expect(settingsErrorsOf({ dockerCertPath: "/certs", dockerHost: "tcp://there:2376" })).toEqual(
      [],
    );
  });

  test("join gateway without the host agent", () => {
    expect(settingsErrorsOf({ join: "gateway", hostAgent: "false" })[0]).toMatch(
      /join is gateway, but hostAgent is false, .*; run `pulumi config set hostAgent true`/,
    );
  });

  test("two listeners on one port", () => {
    expect(settingsErrorsOf({ rpcPort: "7946" })[0]).toMatch(
      /gossipPort and rpcPort both want TCP port 7946/,
    );
    expect(settingsErrorsOf({ rpcPort: "7946", hostAgent: "false" })).toEqual([]);
  });
});

test("values that all members know must not be secrets", () => {
  const isSecret = (key: string) => key === "tags";
  const [error, ...others] = settingsErrorsOf({ tags: '{"a":"b"}' }, { isSecret });
  expect(error).toMatch(/^tags has an encrypted value, .*; set it without --secret/);
  expect(others).toEqual([]);
});

describe("pulumi:autonaming", () => {
  const app = (app: object) => ({ groups: JSON.stringify({ web: { count: 1, app } }) });
  const web = app({ image: "nginx:1", port: 80 });
  const named = (autonaming: object, settings: Record<string, string> = web) =>
    settingsErrorsOf(settings, { autonaming: JSON.stringify(autonaming) });

  const container = "docker:index/container:Container";
  const ofContainers = (naming: object) => ({
    providers: { docker: { resources: { [container]: naming } } },
  });

  test("names without a random part are rejected, with the command that fixes it", () => {
    expect(named({ mode: "verbatim" })).toEqual([
      "pulumi:autonaming.mode is verbatim, but names must have a random part, since Pulumi would otherwise remove what " +
        "runs before its successor does; run `pulumi config set --path 'pulumi:autonaming.providers.docker.mode' " +
        "default`, which renames nothing that exists",
    ]);
    const [error] = named({ providers: { docker: { pattern: "${project}-${name}" } } });
    expect(error).toContain(
      "`pulumi config set --path 'pulumi:autonaming.providers.docker.pattern' '${project}-${name}-${hex(7)}'`",
    );
    expect(named(ofContainers({ mode: "disabled" }))[0]).toContain(
      `--path 'pulumi:autonaming.providers.docker.resources["${container}"].mode' default`,
    );
  });

  test("the more specific setting counts", () => {
    expect(named({ mode: "verbatim", providers: { docker: { mode: "default" } } })).toEqual([]);
    expect(named({ mode: "verbatim", ...ofContainers({ pattern: "${name}-${uuid}" }) })).toEqual(
      [],
    );
    expect(named({ pattern: "${name}-${alphanum(4)}" })).toEqual([]);
  });

  test("a cluster may have any name if we name all its containers", () => {
    expect(named({ mode: "verbatim" }, {})).toEqual([]);
    expect(named({ mode: "verbatim" }, app({ container: "api", port: 80 }))).toEqual([]);
  });

  test("Swarm services are not named by us", () => {
    const services = { swarm: "services", dockerHost: "tcp://there:2375" };
    expect(named({ mode: "verbatim" }, services).join()).toContain("pulumi:autonaming.mode");
    expect(named({ mode: "default" }, services).join()).not.toContain("pulumi:autonaming.mode");
  });
});
