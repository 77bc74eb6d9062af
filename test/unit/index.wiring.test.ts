// Pulumi's mocks run a program just as well without a dependency, an option or a secret mark. The files in `wiring` list those.
// After a change that is meant to alter them, run this file with --update, and read the diff.
import { readFileSync } from "node:fs";
import { expect, test, vi } from "vitest";
import { Wiring } from "./support/wiring.ts";

const secrets = { secrets: ["password"] };
const app = { image: "web:1", port: 80, check: "/", release: ["migrate"], ...secrets };
const workload = {
  image: "db:1",
  port: 5432,
  volumes: { rows: "/rows" },
  templates: { "/etc/peers": { source: ".npmrc" } },
  preStopCommand: ["hand-over"],
  leaveCommand: ["leave"],
  ...secrets,
};
const site = {
  joiners: 1,
  secrets: { password: "first-marker" },
  handlers: { hosts: "user:deploy" },
  events: [{ name: "deploy", payload: "1" }],
  balancer: {},
  groups: {
    web: { count: 1, app },
    built: {
      count: 1,
      app: { build: "examples/web", volumes: { files: "/files" }, after: ["web"] },
    },
    job: { count: 1, app: { image: "job:1", schedule: "0 3 * * *" } },
  },
};
const workloads = {
  db: { count: 1, workload },
  api: { count: 1, workload: { image: "api:1", volumes: { cache: "/cache" }, after: ["db"] } },
};
const withWorkload = { ...site, groups: { ...site.groups, ...workloads } };
const remote = { gossipPort: "auto", rpcPort: "auto", registry: "registry.example:5000/serf" };
const engines = ["a", "b", "c"].map((name) => ({ name, host: `tcp://${name}.example:2375` }));

const stacks = {
  "one-engine": {
    ...withWorkload,
    protect: true,
    retainData: true,
    secrets: {
      ...site.secrets,
      site: readFileSync("test/unit/lib/apps/balancer/site.pem", "utf8"),
    },
    balancer: { count: 2, tls: { certificate: "site" } },
  },
  engines: { ...withWorkload, ...remote, engines: engines.slice(0, 2), balancer: { port: 80 } },
  services: {
    ...site,
    ...remote,
    swarm: "services",
    balancer: { address: "0.0.0.0" },
    groups: { web: { count: 1, app: { ...app, release: undefined } } },
  },
};

function configOf(settings: object): Record<string, string> {
  vi.stubEnv("PULUMI_CONFIG_SECRET_KEYS", '["serf:secrets"]');
  const text = (value: unknown) => (typeof value === "string" ? value : JSON.stringify(value));
  return Object.fromEntries(Object.entries(settings).map(([key, value]) => [key, text(value)]));
}

test.each(Object.entries(stacks))("the wiring of a stack: %s", async (name, settings) => {
  const wiring = await Wiring.of({ config: configOf(settings) });
  await expect(String(wiring)).toMatchFileSnapshot(`wiring/${name}.txt`);
});

test("the first engine has rotated the gossip key before any other engine gets it", async () => {
  const wiring = await Wiring.of({ config: configOf({ ...remote, engines }) });
  for (const other of ["b", "c"])
    expect(wiring.before(`Command storage-${other}`)).toContain("Command storage-a");
});

test("a destroy that its first step refuses deletes nothing, not even the record of the resources", async () => {
  const wiring = await Wiring.of({ config: configOf(stacks["one-engine"]) });
  const afterFirstStep = wiring.deletedAfter("Command packages");
  expect(wiring.titles.filter((title) => !afterFirstStep.has(title)).sort()).toEqual([
    "Command packages",
    "Notice to-destroy-set-protect-false-and-run-up",
  ]);
});
