import { mkdirSync, readFileSync } from "node:fs";
import { beforeEach, expect, test } from "vitest";
import { importReport } from "../../../../../cli/import/importReport.ts";
import { observeEngine } from "../../../../../lib/apps/compose/observe.ts";
import { relaxedPolicies } from "../../../../support/importAdvice.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import {
  bind,
  composeLabels,
  convert,
  engineWith,
  enterEmptyFolder,
  image,
  volume,
  write,
} from "./converted.ts";

const defaultPolicies = JSON.parse(readFileSync("policy/config/default.json", "utf8")) as object;

beforeEach(enterEmptyFolder);

function report(...args: Parameters<typeof convert>): string {
  const parsed = {
    project: { name: "shop" },
    disabled: {},
    folder: ".",
    inputs: [],
    documents: [],
  };
  const source = { ...parsed, program: "compose", listsEnvFiles: true, files: ["prod.yaml"] };
  const options = { stack: "dev", isDeployed: false, engine: undefined, ...args[2] };
  return importReport({ ...source, ...options }, convert(...args)).text;
}

test("even a project without data is retired, unless the stack has started already", () => {
  const retire =
    /compose -p shop ps -aq \| xargs -r docker update --restart=no\s+compose -p shop stop/;
  const text = report({ web: { image } });
  expect(text).toMatch(retire);
  expect(report({ web: { image } }, {}, { isDeployed: true })).not.toMatch(retire);
});

test("what the user has to do comes before the other differences", () => {
  expect(report({ web: { image, gpus: "all", logging: {} } })).toMatch(
    /Decide before[^]*gpus[^]*preview[^]*retire[^]*npm start[^]*What else[^]*logging[^]*scheduler may fire twice/,
  );
});

test.for([
  [{ ipam: { config: [{ subnet: "10.5.0.0/16" }] } }, "ipam of default is left out"],
  [{ enable_ipv6: true }, "enable_ipv6 of default is left out: apps have only IPv4"],
  [{ driver_opts: { mtu: "1400" } }, "driver_opts of default is left out"],
] as const)("the default network's %j needs a decision", ([keys, text]) => {
  const plain = { name: "shop_default", ipam: {}, driver: "bridge", enable_ipv6: false };
  const decisionsWith = (network: typeof plain | typeof keys) =>
    convert({ web: { image, networks: { default: null } } }, { networks: { default: network } })
      .decisions;
  expect(decisionsWith(plain)).toBe("");
  expect(decisionsWith(keys)).toContain(text);
});

test.for(["service:vpn", "container:vpn"])(
  "network_mode %s says that traffic leaves the VPN",
  (mode) => {
    expect(convert({ web: { image, network_mode: mode } }).decisions).toMatch(
      /no longer goes through vpn.*leaves the VPN/,
    );
  },
);

test("a running stack gets copy commands only for its new volumes", () => {
  const services = { db: { image, volumes: [volume("old", "/old"), volume("new", "/new")] } };
  const engine = engineWith(
    { [image]: { volumes: ["/data"] } },
    "serf-dev-db-1-old",
    "serf-dev-db-1-data",
  );
  const targets = (isDeployed: boolean) =>
    report(services, {}, { ...engine, isDeployed }).match(/\w+(?=:\/to)/g);
  expect(targets(false)).toEqual(["old", "new", "data"]);
  expect(targets(true)).toEqual(["new"]);
});

test("a running stack gets the command that names a local image, until that has the name", async () => {
  const name = "imported-site:0123456789ab";
  const reportWith = async (...names: string[]) => {
    const docker = new FakeEngine();
    docker.addImage("sha256:0123456789abcdef", { names });
    docker.addContainer("shop-web-1", { image, labels: composeLabels("web") });
    const engine = await observeEngine(docker, { name: "shop" });
    return report({ web: { image } }, {}, { engine, isDeployed: true });
  };
  expect((await reportWith(image)).match(/(?<=^ {4}).*/gm)).toEqual([
    `docker tag 0123456789ab ${name}`,
  ]);
  expect(await reportWith(image, name)).not.toContain("docker tag");
});

test("what holds for several services is said once", () => {
  const text = report({ db: { image, logging: {} }, web: { image, logging: {} } });
  expect(text.match(/.*logging:/g)).toEqual(["  - db + web, logging:"]);
});

test("the empty folders that a copy lacks are named", () => {
  write("site/pages/index.html");
  mkdirSync("site/cache");
  expect(report({ web: { image, volumes: [bind("site", "/www", true)] } })).toContain(
    "empty folders cache.",
  );
});

test("the report says how to import again, but never to delete a running stack's file", () => {
  const services = { web: { image, volumes: [bind("site.conf", "/etc/site.conf")] } };
  expect(report(services)).toContain("first delete");
  expect(report(services, {}, { isDeployed: true })).not.toContain("first delete");
});

test("the advised policy file keeps the default levels of the other policies", () => {
  const text = report({ web: { image, volumes: [bind("data", "/data")] } });
  expect(relaxedPolicies(text)).toEqual({ ...defaultPolicies, "no-host-folders": "advisory" });
});
