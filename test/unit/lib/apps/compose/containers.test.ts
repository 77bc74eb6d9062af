import { afterEach, expect, test, vi } from "vitest";
import { findStartOptions, findUnretired } from "../../../../../lib/apps/compose/containers.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { composeLabels, enterEmptyFolder, write } from "./converted.ts";

afterEach(() => vi.unstubAllEnvs());

test.for([
  ["running", "no", true],
  ["paused", "no", true],
  ["exited", "always", true],
  ["exited", "unless-stopped", true],
  ["exited", "on-failure", true],
  ["exited", "no", false],
  ["exited", "", false],
] as const)(
  "a container that is %s with the policy %j can return: %s",
  async ([state, restartPolicy, canReturn]) => {
    const engine = new FakeEngine();
    engine.addContainer("shop-db-1", { labels: composeLabels("db"), state, restartPolicy });
    expect(await findUnretired([new FakeEngine("a"), engine], "shop")).toEqual(
      canReturn ? ["shop-db-1"] : [],
    );
  },
);

test("another project's container does not count, nor one that only has the labels of Compose's image", async () => {
  const engine = new FakeEngine();
  engine.addContainer("blog-db-1", { labels: composeLabels("db", "blog") });
  engine.addContainer("serf-dev-web-1-app", { labels: { "com.docker.compose.project": "shop" } });
  expect(await findUnretired([engine], "shop")).toEqual([]);
});

test("an engine that does not answer is not taken for one without containers", async () => {
  const engine = Object.assign(new FakeEngine(), { isDown: true });
  await expect(findUnretired([engine], "shop")).rejects.toThrow("connection refused");
});

test("a project is found by its files, and the user chooses among several", async () => {
  const engine = new FakeEngine();
  const start = (project: string, files: string) =>
    engine.addContainer(project, { labels: composeLabels("db", project, files) });
  const find = async () => (await findStartOptions(engine, ["/srv/shop/compose.yaml"])).name;
  start("metrics", "/srv/shop/metrics.yaml");
  expect(await find()).toBeUndefined();
  start("prod", "/srv/shop/compose.yaml,/srv/shop/prod.yaml");
  expect(await find()).toBe("prod");
  start("staging", "/srv/shop/compose.yaml");
  await expect(find()).rejects.toThrow("as the projects prod and staging, so nothing was written");
  vi.stubEnv("COMPOSE_PROJECT_NAME", "staging");
  expect(await find()).toBe("staging");
});

test("the env files are those of the newest service container, unless the user names others", async () => {
  enterEmptyFolder();
  const engine = new FakeEngine();
  const envFiles = [write("base.env"), write("prod.env")];
  const add = (name: string, files: string, oneoff = "False") =>
    engine.addContainer(name, {
      labels: {
        ...composeLabels(name),
        "com.docker.compose.oneoff": oneoff,
        "com.docker.compose.project.environment_file": files,
      },
    });
  add("run", "", "True");
  add("web", [...envFiles, "/gone.env"].join(","));
  add("db", "");
  const find = async () => (await findStartOptions(engine, ["/srv/compose.yaml"])).envFiles;
  expect(await find()).toEqual(envFiles);
  vi.stubEnv("COMPOSE_ENV_FILES", "other.env");
  expect(await find()).toEqual([]);
});
