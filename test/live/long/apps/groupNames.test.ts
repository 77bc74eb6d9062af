import { appendFileSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { addressesOf, containersWith, fieldOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { idle, scriptedGroup, ScriptedStack, serve, serveAt } from "./scripted.ts";

// What a group's names lead to when its proxies change, and after a failed `up`. The tests run in order.

const stack = "e2e-group-names";
const [firstPort, secondPort] = [18_811, 18_812];
const proxy = `serf-${stack}-db-proxy`;
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new ScriptedStack(project, stack);

function declare(changes: { readonly db?: object; readonly api?: object } = {}): void {
  const checkedAt = (name: string) => ({
    checkCommand: `wget -qO- http://${name}:8000/`,
    environment: { VERSION: "1" },
    minUptime: 0,
  });
  const db = { ...checkedAt("db"), port: 8000, internal: true, volumes: { data: "/data" } };
  const api = { ...checkedAt("my_api"), aliases: ["my_api"] };
  site.declare({
    db: scriptedGroup(serveAt("db"), { ...db, ...changes.db }),
    api: scriptedGroup(serveAt("api"), { ...api, ...changes.api }),
  });
}

const named = { aliases: ["my_db"], ports: [`${secondPort}:8000`, `${firstPort}:8000`] };

function answersAtPorts(): Promise<string[]> {
  const answerAt = async (port: number) =>
    (await (await fetch(`http://127.0.0.1:${port}/`)).text()).trim();
  return Promise.all([firstPort, secondPort].map(answerAt));
}

let firstInstances: string[];

beforeAll(async () => {
  declare();
  await site.start();
  firstInstances = await site.running("db");
});

test("a failed build leaves the proxy of another group alone", async () => {
  const before = await fieldOf(proxy, "Id");
  site.writeImage("broken", "RUN sleep 3; false");
  declare({ db: named, api: { build: "./broken" } });
  expect(await site.refuse()).toContain("groups.api.app.build");
  expect([await fieldOf(proxy, "Id"), await site.get("db:8000")]).toEqual([before, "1"]);
});

test("a new proxy works without a release", async () => {
  const before = await addressesOf(proxy);
  declare({ db: named });
  await site.pulumi.select();
  const withoutRelease = ["--exclude", "**:Command::release"];
  await site.pulumi.run("up", "--yes", "--skip-preview", ...withoutRelease);
  expect([await site.get("db:8000"), await site.get("my_db:8000")]).toEqual(["1", "1"]);
  expect(await addressesOf(proxy)).toEqual(before);
});

test("a group's first aliases and ports replace no instance", async () => {
  await site.start();
  expect(await site.running("db")).toEqual(firstInstances);
  expect(await answersAtPorts()).toEqual(["1", "1"]);
});

test("a proxy that is replaced for another reason keeps its ports, also after a refresh while it was stopped", async () => {
  const before = await fieldOf(proxy, "Id");
  appendFileSync(project.path("docker/proxy/Dockerfile"), "ENV UPGRADED=1\n");
  await site.start();
  expect(await fieldOf(proxy, "Id")).not.toBe(before);
  expect(await site.get("my_db:8000")).toBe("1");
  expect(await answersAtPorts()).toEqual(["1", "1"]);
  await docker(["stop", proxy], 30_000);
  await site.pulumi.succeed("up", "--yes", "--skip-preview", "--refresh");
  expect(await answersAtPorts()).toEqual(["1", "1"]);
});

test("a renamed alias works until a release succeeds, also if its database is replaced", async () => {
  const before = await fieldOf(proxy, "Id");
  const db = { ...named, aliases: ["our_db"], environment: { VERSION: "2" } };
  declare({ db, api: { command: ["sh", "-c", "exit 1"], after: ["db"], startTimeout: 3 } });
  expect(await site.refuse()).toContain("db stays at its new version");
  expect([await site.get("my_db:8000"), await site.get("our_db:8000")]).toEqual(["2", "2"]);
  const kept = await site.running("db");
  declare({ db });
  await site.start();
  expect(await containersWith(stack, { role: "app", group: "db" }, "--all")).toEqual(kept);
  expect([await site.get("our_db:8000"), await fieldOf(proxy, "Id")]).toEqual(["2", before]);
  expect(await containersWith(stack, { role: "proxy", group: "db" }, "--all")).toHaveLength(2);
  await project.expectNoChange(stack);
});

test("a renamed group keeps its previous name as an alias, with its address, also if the release fails", async () => {
  const aliasProxy = `serf-${stack}-api-proxy`;
  const before = await addressesOf(aliasProxy);
  const rename = (script: string) => {
    const app = { port: 8000, internal: true, aliases: ["api"], environment: { VERSION: "2" } };
    site.declare({ backend: scriptedGroup(script, app) });
  };
  rename(idle);
  expect(await site.refuse()).toContain("groups.backend.app");
  expect(await site.get("api:8000")).toBe("1");
  rename(serve(8000));
  await site.start();
  expect([await site.get("api:8000"), await addressesOf(aliasProxy)]).toEqual(["2", before]);
});
