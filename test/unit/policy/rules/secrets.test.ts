import { describe, expect, test } from "vitest";
import { groupVariable } from "../../../../lib/cluster/configuration/configurationVariables.ts";
import { secretVariable } from "../../../../lib/docker/images/build.ts";
import { serviceConfigType, serviceType } from "../../../../lib/naming/resourceTypes.ts";
import { type StackResource, unknownValue } from "../../../../policy/rules/rule.ts";
import { derivedSecrets, plainSecrets } from "../../../../policy/rules/secrets.ts";
import {
  broken,
  command,
  container,
  keyring,
  resource,
  service,
  labelled,
} from "../../support/resources.ts";

const where = "stdin of a command, or a file that only the agent reads.";
const whereServices = "a docker.Secret that the service's containers get as a file.";
const allowedFor = ({ type }: StackResource) =>
  [serviceType, serviceConfigType].includes(type) ? whereServices : where;
const configuration = (inputs: object, more: Partial<StackResource> = {}) =>
  resource(serviceConfigType, "joiner", { labels: labelled(), ...inputs }, more);
const encoded = (text: string) => ({ data: Buffer.from(text).toString("base64") });

describe("a value that is named like a secret", () => {
  test.each<[string, StackResource]>([
    ["SERF_RPC_AUTH", container({ envs: ["SERF_RPC_AUTH=hunter2"] })],
    ["GOSSIP_KEY", container({ envs: ["GOMAXPROCS=1", "GOSSIP_KEY=hunter2"] })],
    ["-encrypt", container({ command: ["seed.json", "-encrypt=hunter2"] })],
    ["-rpc-auth", container({ command: ["seed.json", "-rpc-auth", "hunter2"] })],
    ["-token", container({ entrypoints: ["serf", "--token", unknownValue] })],
    ["DB_PASSWORD", command("one", { environment: { DB_PASSWORD: "hunter2" } })],
    ["RPC_TOKEN", command("one", { environment: { RPC_TOKEN: unknownValue } })],
    ["gossipKey", command("one", { environment: { A: '{"b":[{"gossipKey":"hunter2"}]}' } })],
    ["API_KEY", command("one", { create: "API_KEY=hunter2 node programs/start.ts" })],
    ["-password", command("one", { delete: "node programs/stop.ts --password hunter2" })],
    ["SERF_RPC_AUTH", service({ spec: { env: { SERF_RPC_AUTH: "hunter2" } } })],
    ["SERF_RPC_AUTH", service({ spec: { env: { SERF_RPC_AUTH: unknownValue } } })],
    ["gossipKey", service({ spec: { env: { SERF_INPUT: '{"gossipKey":"hunter2"}' } } })],
    ["-encrypt", service({ spec: { commands: ["agent", "-encrypt=hunter2"] } })],
    ["-rpc-auth", service({ spec: { args: ["joiner", "-rpc-auth", "hunter2"] } })],
    ["-token", service({ spec: { commands: ["serf", "--token"], args: ["hunter2"] } })],
    ["rpc_auth", configuration(encoded('{"tags":{"role":"seed"},"rpc_auth":"hunter2"}'))],
    ["encrypt_key", configuration(encoded('{ "agents": [{ "encrypt_key": "hunter2" }] }'))],
    ["RPC_TOKEN", configuration(encoded("A=1\nRPC_TOKEN=hunter2\n"))],
    ["encrypt_key", configuration({ dataRaw: '{"encrypt_key":"hunter2"}' })],
  ])("%s is refused, and never printed", (name, one) => {
    expect(broken(one)).toEqual([
      `no-secret-in-environment: ${name} has a value and is named like a secret, which must be passed as ${allowedFor(one)}`,
    ]);
  });

  test("but not in an app, where `npm start` also accepts it", () => {
    const envs = ["POSTGRES_PASSWORD=hunter2"];
    const urn = "urn:pulumi:dev::serf::serf:cluster:App$docker:index/container:Container::db-1-app";
    expect(broken(container({ envs }, { urn }))).toEqual([]);
    // With an env file, its variables are a secret.
    expect(broken(container({ envs }, { urn, secretInputs: ["envs"] }))).toEqual([]);
    expect(broken(container({ envs }, { urn, secretInputs: ["healthcheck"] }))).toEqual([
      `no-secret-in-environment: healthcheck is a secret, which must be passed as ${where}`,
    ]);
  });

  test("but not the name of a keyring's file or a tag there, nor what a secret of the Swarm has", () => {
    expect(broken(configuration(encoded('{"keyring_file":"/serf/keyring"}')))).toEqual([]);
    expect(broken(configuration(encoded('{"tags":{"auth":"oidc"}}')))).toEqual([]);
    expect(broken(keyring(encoded('{"rpc_auth":"hunter2"}'), { secretInputs: ["data"] }))).toEqual(
      [],
    );
  });

  test.each<[string, Readonly<Record<string, unknown>>]>([
    ["a file's name", { envs: ["TOKEN_FILE=/run/secrets/token"] }],
    ["no value", { envs: ["SERF_RPC_AUTH="], command: ["-encrypt=", "-token", "-bind=a"] }],
    ["another word", { envs: ["MONKEY=1"], command: ["-keyring-file=/run/serf/keyring"] }],
  ])("but not %s", (_, inputs) => {
    expect(broken(container(inputs))).toEqual([]);
  });

  test("nor a handler script's hash, which is listed under the script's name", () => {
    const hashes = JSON.stringify({ "rotate-key": "0123456789ab", auth: "0123456789ab" });
    const environment = { [groupVariable("seed", "scriptHashes")]: hashes };
    expect(broken(command("storage", { environment }))).toEqual([]);
  });

  test("nor what a command reads from its standard input", () => {
    expect(broken(command("one", { stdin: '{"gossipKey":"hunter2"}' }))).toEqual([]);
  });
});

test.each<[string, (more: Partial<StackResource>) => StackResource, ...string[]]>([
  [
    "a container",
    (more) => container({}, more),
    "envs.1",
    "command.0",
    "labels.3.value",
    "healthcheck.tests.1",
  ],
  ["a service", (more) => service({}, more), "taskSpec", "taskSpec.containerSpec.env.A", "labels"],
  ["the configuration of a service", (more) => configuration({}, more), "data", "dataRaw"],
  ["a command", (more) => command("one", {}, more), "environment.STATSD"],
])(
  "a value of %s that Pulumi knows to be secret is refused, whatever its name",
  (_, created, ...paths) => {
    for (const path of paths) {
      // The credentials for a service's registry, and what a command reads, are not.
      const one = created({ secretInputs: ["auth", "stdin", path] });
      expect(broken(one)).toEqual([
        `no-secret-in-environment: ${path} is a secret, which must be passed as ${allowedFor(one)}`,
      ]);
    }
  },
);

describe("a secret output that is not known yet", () => {
  const key = command("secrets-gossip-key", {}, { secretOutputs: ["stdout"] });
  const created = (input: string) => container({}, { sources: { [input]: [key.urn] } });

  test.each(["envs", "command", "entrypoints"])(
    "must not be used for %s of a container",
    (input) => {
      const one = created(input);
      expect(derivedSecrets.check([key, one], {})).toEqual([
        {
          urn: one.urn,
          message: `${input} is made from a secret; a secret must be passed as ${where}`,
        },
      ]);
    },
  );

  test("may be used for its uploads; other outputs may be used anywhere", () => {
    expect(derivedSecrets.check([key, created("uploads")], {})).toEqual([]);
    const other = command("other");
    const one = container({}, { sources: { envs: [other.urn] } });
    expect(derivedSecrets.check([other, one], {})).toEqual([]);
  });

  test("a plain input that the cluster only hides in diffs is no secret", () => {
    const violations = (parent: string, secretInputs: string[]) => {
      const urn = `urn:pulumi:dev::serf::${parent}$command:local:Command::source`;
      const source = command("source", {}, { urn, secretInputs, secretOutputs: ["stdin"] });
      return derivedSecrets.check([source, container({}, { sources: { envs: [urn] } })], {});
    };
    expect(violations("serf:cluster:Convergence", [])).toEqual([]);
    expect(violations("serf:cluster:SerfImage", ["stdin"])).toHaveLength(1);
    expect(violations("acme:index:Own", [])).toHaveLength(1);
  });

  test("must not be used for a service's tasks or its configuration", () => {
    const task = service({}, { sources: { taskSpec: [key.urn] } });
    const config = configuration({}, { sources: { data: [key.urn] } });
    expect(derivedSecrets.check([key, task, config], {})).toEqual([
      {
        urn: task.urn,
        message: `taskSpec is made from a secret; a secret must be passed as ${whereServices}`,
      },
      {
        urn: config.urn,
        message: `data is made from a secret; a secret must be passed as ${whereServices}`,
      },
    ]);
  });

  test.each([
    ["env", { A: unknownValue }],
    ["args", ["joiner", unknownValue]],
    ["healthcheck", { tests: ["CMD", unknownValue] }],
    ["commands", unknownValue],
  ])("may be used for %s of a service that references it", (part, value) => {
    const secret = keyring({}, { secretOutputs: ["data"] });
    const one = service({ spec: { [part]: value } });
    const message = `taskSpec.containerSpec.${part} may be made from a secret that is not known yet; a secret must be passed as ${whereServices}`;
    expect(derivedSecrets.check([secret, one], {})).toEqual([{ urn: one.urn, message }]);
    expect(derivedSecrets.check([one], {})).toEqual([]);
  });

  test("a service may reference Swarm secrets, but nothing else may be derived from them", () => {
    const secret = keyring({}, { secretOutputs: ["data"] });
    const config = configuration({}, { sources: { data: [secret.urn] } });
    const one = container({}, { sources: { envs: [secret.urn] } });
    const violations = derivedSecrets.check([secret, service(), config, one], {});
    expect(violations.map(({ urn }) => urn)).toEqual([config.urn, one.urn]);
  });
});

test("the encrypted files of an app are no secret in the wrong place", () => {
  const ofApp = (type: string) => `urn:pulumi:dev::serf::serf:swarm:AppService$${type}::web`;
  const encrypted = { secretInputs: ["data"], secretOutputs: ["data"] };
  const file = configuration({}, { ...encrypted, urn: ofApp(serviceConfigType) });
  const task = { ...service(), sources: { taskSpec: [file.urn] } };
  expect([...plainSecrets.check(file), ...derivedSecrets.check([file, task], {})]).toEqual([]);
  expect(plainSecrets.check(configuration({}, encrypted))).toHaveLength(1);
});

describe("a build secret", () => {
  // Composer's auth.json, for example, is JSON with a field that is named like a secret.
  const environment = { [secretVariable(0)]: '{"token":"hunter2"}', DOCKER_HOST: "ssh://a" };
  const path = `environment.${secretVariable(0)}`;

  test.each([path, "environment"])("may be passed to the build if %s is encrypted", (secret) => {
    expect(broken(command("imageBuild", { environment }, { secretInputs: [secret] }))).toEqual([]);
  });

  test("must be encrypted", () => {
    expect(broken(command("imageBuild", { environment }))).toHaveLength(1);
  });

  test("exempts no other command, variable or input", () => {
    expect(broken(command("other", { environment }, { secretInputs: [path] }))).toHaveLength(2);
    const inputs = { environment: { ...environment, NOTE: "a", RPC_TOKEN: "b" } };
    const secretInputs = [path, "environment.NOTE", "create"];
    expect(broken(command("imageBuild", inputs, { secretInputs }))).toEqual(
      ["environment.NOTE", "create", "RPC_TOKEN"].map((name): unknown =>
        expect.stringContaining(name),
      ),
    );
  });
});
