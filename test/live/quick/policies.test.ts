import { mkdirSync } from "node:fs";
import { beforeAll, describe, expect, test } from "vitest";
import { deadEnd } from "../support/deadEnd.ts";
import type { Config } from "../support/project.ts";
import { projectWith } from "../support/stack.ts";

// Real previews of programs that violate policies. They need no engine.

const stack = "e2e-policies";
const appStack = "e2e-policies-apps";
const config = {
  subnet: "172.31.220.0/24",
  gossipPort: 18220,
  rpcPort: 18230,
  joiners: 2,
} as const satisfies Config;

const project = projectWith({ [stack]: config }, { isUp: false });
let program: string;

beforeAll(() => {
  program = project.read("index.ts");
});

/**
 * Makes the program declare some resources differently.
 *
 * @param inputs source text by the resource's name, or by its type and name, as in `Service seed`. `key` is a command
 *   with a secret output, `token` a Swarm secret. `task` and `containers` change a service's task spec and container
 *   spec.
 */
function declare(inputs: Readonly<Record<string, string>>): void {
  const cases = Object.entries(inputs).map(([name, text]) => `"${name}": () => (${text}),`);
  const transformation = `
    let key: any;
    let token: any;
    pulumi.runtime.registerStackTransformation(({ name, type, props, resource, opts }) => {
      if (name === "secrets-rpc-token") key = resource;
      if (name === "swarm-secrets-rpc-token") token = resource;
      const task = (more: object) => ({ taskSpec: { ...props.taskSpec, ...more } });
      const containers = (more: object) =>
        task({ containerSpec: { ...props.taskSpec.containerSpec, ...more } });
      const changes: Record<string, () => object> = { ${cases.join("\n")} };
      const isOwn = !type.startsWith("serf:") && !type.startsWith("pulumi:");
      const change = changes[name] ?? changes[type.split(":").at(-1) + " " + name];
      return { props: isOwn ? { ...props, ...change?.() } : props, opts };
    });`;
  const start = "export default";
  expect(program).toContain(start);
  const imports = 'import * as pulumi from "@pulumi/pulumi";\n';
  project.write("index.ts", imports + program.replace(start, `${transformation}\n${start}`));
}

/** Gives the stack settings of its own for the policies. */
function settle(settings: Readonly<Record<string, unknown>>): void {
  mkdirSync(project.path("policy", "config"), { recursive: true });
  project.write(`policy/config/${stack}.json`, JSON.stringify(settings));
}

/** The output of a preview that exits with the given code. */
const preview = (code: number, ...options: string[]) =>
  project.exit(code, "preview", "--offline", ...options, "--stack", stack);

/** The policy violations that a preview reports: `policy (resources): message`. */
const refusedIn = (output: string) =>
  [...output.matchAll(/^CAUTION: ([a-z-]+(?: \(.*?\))?: .*)$/gm)].map(([, text]) => text!);
const advisedIn = (output: string) =>
  [...output.matchAll(/^Advised by policy: (.*)$/gm)].map(([, text]) => text!);

describe("a stack as the program declares it", () => {
  test("violates no policy", async () => {
    const output = await preview(0, "--summary");
    expect([...refusedIn(output), ...advisedIn(output)]).toEqual([]);
    expect(output).toMatch(/^4 members join\.$/m);
  });

  test("passes the strictest settings if it is protected, with its agent in a container", async () => {
    settle({});
    project.configure(stack, { ...config, protect: true, hostAgentIn: "container" });
    const output = await preview(0);
    expect(output).toContain("serf@v");
    expect(output).not.toMatch(/\[(mandatory|advisory)\]/);
  });
});

test("an app's options pass only if they are known to be safe, and so do its build secrets", async () => {
  project.writeImage("site", []);
  const withOptions = (containerOptions: object) => ({
    count: 1,
    app: { image: "site:1", containerOptions },
  });
  const groups = {
    built: { count: 1, app: { build: { context: "./site", secrets: ["npm"] } } },
    pid: withOptions({ pidMode: `container:serf-${appStack}-seed` }),
    label: withOptions({ securityOpts: ["no-new-privileges=true", "label:disable"] }),
    safe: withOptions({ ipcMode: "private", securityOpts: ["no-new-privileges:true"] }),
  };
  project.configure(appStack, { ...config, groups });
  const set = (...args: string[]) =>
    project.succeed("pulumi", "config", "set", "--stack", appStack, ...args);
  await project.succeed("pulumi", "stack", "init", appStack);
  await set("--secret", "--path", "secrets.npm", '{"token":"hunter2"}');
  const expectViolations = async () => {
    const output = await project.exit(1, "preview", "--offline", "--summary", "--stack", appStack);
    expect(refusedIn(output)).toEqual([
      expect.stringMatching(/^host-namespaces \(pid-1-app\): pidMode .*"container:/),
      expect.stringMatching(/^no-new-privileges \(label-1-app\): securityOpts.*"label:disable"/),
    ]);
  };
  await expectViolations();
  // The engine's variables make the build's whole environment a secret.
  await set("dockerHost", `ssh://nobody@${await deadEnd()}`);
  await expectViolations();
  project.configure(appStack, config);
});

test("each policy rejects its violations, and nothing else", async () => {
  settle({ "neighbour-table": "advisory", "member-limit": { maxMembers: 20 } });
  project.configure(stack, { ...config, joiners: 31 });
  const labels = `[{ label: "serf.project", value: "serf" }]`;
  declare({
    "joiner-1": "{ privileged: true }",
    "joiner-2": "{ readOnly: false }",
    "joiner-3": `{ capabilities: { drops: ["ALL"], adds: ["NET_ADMIN"] } }`,
    "joiner-4": "{ securityOpts: undefined }",
    "joiner-5": "{ memory: undefined, memorySwap: undefined }",
    "joiner-6": "{ cpuQuota: undefined }",
    "joiner-7": `{ volumes: [{ hostPath: "/etc", containerPath: "/host" }] }`,
    "joiner-8": `{ ports: [{ internal: 7946, external: 18221, ip: "0.0.0.0" }] }`,
    "joiner-9": `{ networkMode: "host", networksAdvanced: undefined }`,
    "joiner-10": `{ envs: ["RPC_TOKEN=hunter2"] }`,
    "joiner-11": `{ envs: ["A=1", pulumi.secret("STATSD=hunter2")] }`,
    "joiner-12": `{ command: [pulumi.interpolate\`-a=\${key.stdout}\`] }`,
    "joiner-13": `{ image: "busybox:latest" }`,
    network: `{ labels: ${labels} }`,
    storage: `{ stdin: pulumi.secret("{}") }`,
    convergence: `{ environment: { NOTE: pulumi.secret("hunter2") } }`,
  });
  const file = project.path("review.md");
  const output = await preview(1, "--summary", "--markdown", file);
  const where = "stdin of a command, or a file that only the agent reads.";
  const pinned = "a name with a digest, an image ID, or an image that this stack builds";
  expect(refusedIn(output)).toEqual([
    "encrypted-gossip (storage): stdin has no gossipKey.",
    'host-namespaces (joiner-9): networkMode must be bridge or none, but is "host".',
    "labelled (network): the label serf.stack must be e2e-policies, but is not set.",
    "limits (joiner-5): memory must be a number of MiB, but is not set.",
    "limits (joiner-6): cpuQuota must be a time in each cpuPeriod, or set cpus, but is not set.",
    "member-limit: The stack must have at most 20 members, but has 33.",
    'no-capabilities (joiner-3): capabilities.adds must be empty, but is ["NET_ADMIN"].',
    'no-host-folders (joiner-7): volumes.hostPath must be unset, but is "/etc".',
    'no-new-privileges (joiner-4): securityOpts must be a list with "no-new-privileges=true", but is not set.',
    'no-open-ports (joiner-8): ports.ip of port 7946 must be one address, such as 127.0.0.1, but is "0.0.0.0".',
    `no-secret-from-output (joiner-12): command is made from a secret; a secret must be passed as ${where}`,
    `no-secret-in-environment (convergence): environment.NOTE is a secret, which must be passed as ${where}`,
    `no-secret-in-environment (joiner-10): RPC_TOKEN has a value and is named like a secret, which must be passed as ${where}`,
    `no-secret-in-environment (joiner-11): envs is a secret, which must be passed as ${where}`,
    `no-secret-in-environment (joiner-12): command is a secret, which must be passed as ${where}`,
    "not-privileged (joiner-1): privileged must be false, but is true.",
    `pinned-images (joiner-13): image must be ${pinned}, but is "busybox:latest".`,
    "protected: protect must be true, but is false.",
    "read-only-root (joiner-2): readOnly must be true, but is false.",
  ]);
  expect(advisedIn(output)).toEqual([
    expect.stringMatching(/^neighbour-table: The stack has 33 members, which need 1056 entries/),
  ]);
  expect(output).toMatch(/^Refused by policy: encrypted-gossip, host-namespaces, .* 33 members/m);
  const review = project.read("review.md");
  expect(review).toMatch(/^\*\*Refused by policy: encrypted-gossip/m);
  expect(review).toContain("> [!CAUTION]\n> not-privileged (joiner-1): privileged must be false");
  expect(output + review).not.toContain("hunter2");
});

describe("a stack of services", () => {
  const swarm = {
    swarm: "services",
    registry: "registry.example:5000/serf",
  };
  const groupsOf = (names: string) => Object.fromEntries(names.split(" ").map((name) => [name, 1]));
  const encoded = (text: string) => Buffer.from(text).toString("base64");

  test("violates no policy as the program declares it, even with the strictest settings", async () => {
    settle({});
    const groups = { site: { count: 1, app: { image: "site:1" }, tags: { auth: "oidc" } } };
    project.configure(stack, { ...swarm, protect: true, joiners: 3, groups });
    project.write("index.ts", program);
    const output = await preview(0);
    expect(output).toContain("serf@v");
    expect(output).not.toMatch(/\[(mandatory|advisory)\]/);
  });

  test("is rejected by each policy that applies to it", async () => {
    settle({ "member-limit": { maxMembers: 20 } });
    const names = "root added profile memory folder port shared stack image key";
    project.configure(stack, { ...swarm, groups: { ...groupsOf(names), root: 11 } });
    declare({
      "Service root": "containers({ readOnly: false })",
      "Service added": `containers({ capAdds: ["CAP_NET_ADMIN"] })`,
      "Service profile": "containers({ privileges: { seLinuxContext: { disable: true } } })",
      "Service memory": "task({ resources: { limits: { nanoCpus: 1e9 } } })",
      "Service folder": `containers({ mounts: [{ type: "bind", source: "/etc", target: "/host" }] })`,
      "Service port": "{ endpointSpec: { ports: [{ targetPort: 7946, publishedPort: 18221 }] } }",
      "Service shared": `task({ networksAdvanceds: [{ name: "host" }] })`,
      "Service stack": `{ labels: [{ label: "serf.project", value: "serf" }] }`,
      "Service image": `containers({ image: "registry.example:5000/serf:latest" })`,
      "Service key": "containers({ secrets: [] })",
      "swarm-secrets-rpc-token": "{ labels: undefined }",
      "swarm-secrets-keyring": `{ data: pulumi.secret("${encoded('["c2hvcnQ="]')}") }`,
      network: `{ labels: [{ label: "serf.stack", value: "${stack}" }] }`,
    });
    const output = await preview(1, "--summary");
    const spec = "taskSpec.containerSpec";
    expect(refusedIn(output)).toEqual([
      `encrypted-gossip (key): ${spec}.secrets has no docker.Secret of this stack as /etc/serf/config/keyring.`,
      "encrypted-gossip (swarm-secrets-keyring): A key in data must have 16, 24 or 32 bytes in base64, but has 5.",
      `host-namespaces (shared): taskSpec.networksAdvanceds.name must be unset, but is "host".`,
      "labelled (network, swarm-secrets-rpc-token): the label serf.project must be serf, but is not set.",
      `labelled (stack, swarm-secrets-rpc-token): the label serf.stack must be ${stack}, but is not set.`,
      "limits (memory): taskSpec.resources.limits.memoryBytes must be a number of bytes, but is not set.",
      "member-limit: The stack must have at most 20 members, but has 22.",
      `no-capabilities (added): ${spec}.capAdds must be empty, but is ["CAP_NET_ADMIN"].`,
      `no-host-folders (folder): ${spec}.mounts.source must be a volume or a tmpfs, but is "/etc".`,
      `no-new-privileges (profile): ${spec}.privileges.seLinuxContext.disable must be unset, but is true.`,
      "no-open-ports (port): endpointSpec.ports must be empty, since Swarm publishes a port on all addresses of its nodes, but is 7946.",
      `pinned-images (image): ${spec}.image must be a name in a registry with its digest, but is "registry.example:5000/serf:latest".`,
      "protected: protect must be true, but is false.",
      `read-only-root (root): ${spec}.readOnly must be true, but is false.`,
    ]);
    expect(advisedIn(output)).toEqual([]);
  });

  test("has its secrets where only its containers can read them", async () => {
    settle({});
    const names = "variable marked derived data content config";
    project.configure(stack, { ...swarm, protect: true, groups: groupsOf(names) });
    declare({
      "Service variable": `containers({ env: { RPC_TOKEN: "hunter2" } })`,
      "Service marked": `containers({ env: { STATSD: pulumi.secret("hunter2") } })`,
      "Service derived": "containers({ args: [key.stdout] })",
      "Service data": "containers({ env: { NOTE: token.data } })",
      "ServiceConfig content": `{ data: "${encoded('{"rpc_auth":"hunter2"}')}" }`,
      "ServiceConfig config": "{ data: key.stdout }",
    });
    const output = await preview(1, "--summary");
    const where = "a docker.Secret that the service's containers get as a file.";
    const named = `has a value and is named like a secret, which must be passed as ${where}`;
    const spec = "taskSpec.containerSpec";
    expect(refusedIn(output)).toEqual([
      `no-secret-from-output (config): data is made from a secret; a secret must be passed as ${where}`,
      `no-secret-from-output (data): ${spec}.env may be made from a secret that is not known yet; a secret must be passed as ${where}`,
      `no-secret-from-output (derived): taskSpec is made from a secret; a secret must be passed as ${where}`,
      `no-secret-in-environment (config): data is a secret, which must be passed as ${where}`,
      `no-secret-in-environment (content): rpc_auth ${named}`,
      `no-secret-in-environment (data): ${spec}.env.NOTE is a secret, which must be passed as ${where}`,
      `no-secret-in-environment (derived): ${spec}.args is a secret, which must be passed as ${where}`,
      `no-secret-in-environment (marked): ${spec}.env.STATSD is a secret, which must be passed as ${where}`,
      `no-secret-in-environment (variable): RPC_TOKEN ${named}`,
    ]);
    expect(output).not.toContain("hunter2");
  });
});

describe("with advisory settings", () => {
  test("the same change is shown, and succeeds", async () => {
    settle({ "not-privileged": "advisory", protected: "disabled" });
    project.configure(stack, config);
    declare({ "joiner-1": "{ privileged: true }" });
    const output = await preview(0, "--summary");
    expect(advisedIn(output)).toEqual([
      "not-privileged (joiner-1): privileged must be false, but is true.",
    ]);
  });

  test("Pulumi's own output shows it too, and fails if the policy is mandatory", async () => {
    expect(await preview(0)).toMatch(/\[advisory\] +not-privileged/);
    settle({ protected: "disabled" });
    const refused = project.refuse("preview", "--offline", "--stack", stack);
    expect(await refused).toMatch(/\[mandatory\] +not-privileged/);
  });
});

test("settings that are not valid are refused with the policy's name", async () => {
  settle({ "member-limit": { maxMembers: 0 } });
  const output = await preview(1, "--summary");
  expect(output).toMatch(/member-limit.*maxMembers/s);
});

test("settings that disable what the policies check are refused", async () => {
  settle({ all: "advisory" });
  const output = await preview(1, "--summary");
  expect(output).toContain('Add "inputs": "remediate" to the settings of the policies');
});
