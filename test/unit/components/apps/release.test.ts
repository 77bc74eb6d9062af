import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { describe, expect, test, vi } from "vitest";
import { FakeEngine } from "../../support/fakeEngine.ts";
import {
  imageId,
  labelsIn,
  ofType,
  revealSecret,
  stateOf,
  told,
  types,
} from "../../support/mocks.ts";
import { deploy, downEngine } from "../../support/program.ts";

const appsIn = (declared: Parameters<typeof ofType>[0]) =>
  Object.fromEntries(
    Object.entries(ofType(declared, types.container)).filter(
      ([, one]) => labelsIn(one)["serf.role"] === "app",
    ),
  );

const groups = (count: number, app: object = {}) =>
  JSON.stringify({ web: { count, app: { image: "nginx:1.29", port: 80, check: "/", ...app } } });

describe("the app of a group", () => {
  test("is a container beside each member, found by its member's name and with the other instances", async () => {
    const { declared } = await deploy({ config: { groups: groups(2) } });
    const apps = appsIn(declared);
    expect(Object.keys(apps)).toEqual(["web-1-app", "web-2-app"]);
    expect(ofType(declared, types.container)).not.toHaveProperty("clock");
    expect(apps["web-2-app"]!.inputs).toMatchObject({
      image: "sha256:0123",
      networksAdvanced: [
        { name: "serf-test", aliases: ["serf-test-web-2.internal", "instances.web"] },
      ],
      // The release starts it.
      start: false,
      mustRun: false,
    });
    // The engine would refuse a second container of the same name, while the first one still takes requests.
    expect(apps["web-2-app"]!.inputs).not.toHaveProperty("name");
    expect(labelsIn(apps["web-2-app"]!)).toMatchObject({
      "serf.group": "web",
      "serf.member": "serf-test-web-2",
      "serf.app": "nginx:1.29",
      "serf.generation": "1",
    });
  });

  test("is not declared if its containers are the user's own", async () => {
    const own = JSON.stringify({ web: { count: 1, app: { container: "api", port: 80 } } });
    const balancer = JSON.stringify({ port: 8080 });
    const { declared } = await deploy({ config: { groups: own, balancer } });
    expect(appsIn(declared)).toEqual({});
    expect(Object.keys(ofType(declared, types.container))).toContain("web-1");
    // The balancer's configuration is written through the image, which has to be built first.
    const commands = Object.keys(ofType(declared, types.command));
    expect(commands.indexOf("release")).toBeGreaterThan(commands.indexOf("convergence"));
  });

  test("switches traffic in one release with all other apps, once the cluster has formed", async () => {
    const two = JSON.stringify({
      web: { count: 2, app: { image: "nginx:1.29", port: 80, check: "/" } },
      worker: { count: 1, app: { image: "busybox", startTimeout: 5 } },
    });
    const config = { groups: two, balancer: JSON.stringify({ port: 8080 }), maxUnavailable: "2" };
    const { declared } = await deploy({ config });
    expect(told(declared, "release")).toMatchObject({
      apps: [
        {
          group: "web",
          instances: [
            { id: "web-1", container: "web-1-app-id", member: "serf-test-web-1" },
            { id: "web-2", container: "web-2-app-id", member: "serf-test-web-2" },
          ],
          check: { port: 80, path: "/" },
          startTimeout: 60,
          stopTimeout: 10,
          atOnce: 2,
        },
        { group: "worker", instances: [{ id: "worker-1" }], startTimeout: 5 },
      ],
      balancing: {
        settings: { port: 8080 },
        apps: [{ group: "web", port: 80, hosts: [], guests: [] }],
        balancers: [{ container: "serf-test-balancer-1" }],
      },
      labels: { "serf.stack": "test" },
    });
    const commands = Object.keys(ofType(declared, types.command));
    expect(commands.indexOf("release")).toBeGreaterThan(commands.indexOf("convergence"));
  });

  test("is recreated when its container does not run, and a removed one of its command only if that has to run", async () => {
    const configWith = (after: string[]) => ({
      groups: JSON.stringify({
        db: { count: 1, app: { image: "postgres:18", port: 5432 } },
        web: { count: 1, app: { image: "nginx:1.29", release: ["migrate"], after } },
      }),
    });
    const first = ofType((await deploy({ config: configWith([]) })).declared, types.container);
    const names = ["web-1-app", "web-release"];
    const state = stateOf(
      names.map((id) => [
        types.container,
        id,
        { id, name: id, labels: first[id]!.inputs["labels"] },
      ]),
    );
    const generations = async (isRunning: boolean, after: string[] = []) => {
      const engine = new FakeEngine();
      engine.addContainer("web-1-app", {
        labels: labelsIn(first["web-1-app"]!),
        state: isRunning ? "running" : "exited",
      });
      const { declared } = await deploy({ config: configWith(after), state, engines: [engine] });
      const containers = ofType(declared, types.container);
      return names.map((name) => labelsIn(containers[name]!)["serf.generation"]);
    };
    expect(await generations(true)).toEqual(["1", "1"]);
    expect(await generations(false)).toEqual(["2", "2"]);
    // This replaces the instance, but changes no input of the command's container.
    expect(await generations(true, ["db"])).toEqual(["1", "2"]);
  });

  test("has a container for its command `release`, which runs before the new instances", async () => {
    const app = {
      release: ["migrate"],
      releaseTimeout: 5,
      environment: { A: "1" },
      sharedVolumes: { uploads: "/uploads" },
      stopFirst: true,
    };
    const two = JSON.stringify({
      db: { count: 1, app: { image: "postgres:18", port: 5432 } },
      web: { count: 2, app: { image: "nginx:1.29", ...app, after: ["db"] } },
    });
    const { declared } = await deploy({ config: { groups: two } });
    const container = ofType(declared, types.container)["web-release"]!;
    expect(container.inputs).toMatchObject({
      command: ["migrate"],
      envs: ["A=1"],
      volumes: [{ volumeName: "serf-test-web-0-uploads", containerPath: "/uploads" }],
      start: false,
      restart: "no",
      networksAdvanced: [{ name: "serf-test" }],
    });
    expect(labelsIn(container)).toMatchObject({ "serf.role": "release", "serf.group": "web" });
    const [db, web] = told(declared, "release")["apps"] as object[];
    expect(Object.keys(db!)).not.toContain("after");
    expect(web).toMatchObject({
      after: ["db"],
      stopFirst: true,
      release: { container: "web-release-id", timeout: 5 },
    });
  });

  test("has secrets as variables, which its containers read from files", async () => {
    vi.stubEnv("PULUMI_CONFIG_SECRET_KEYS", '["serf:secrets"]');
    const app = { secretEnvironment: { DATABASE_URL: "database" }, command: ["serve"] };
    const config = { groups: groups(1, app), secrets: '{"database": "s3cret"}' };
    const { declared } = await deploy({ config });
    const { inputs } = appsIn(declared)["web-1-app"]!;
    expect(inputs).toMatchObject({
      entrypoints: [
        "/bin/sh",
        "-c",
        expect.stringContaining("export DATABASE_URL="),
        expect.any(String),
      ],
      command: ["serve"],
    });
    expect(JSON.stringify(inputs["uploads"])).toContain("/run/secrets/database");
    expect(JSON.stringify({ ...inputs, uploads: undefined })).not.toContain("s3cret");
    // The image is known, but no engine reports its command.
    const state = stateOf([[types.image, "web-app", { imageId: "sha256:0123" }]]);
    const preview = await deploy({ config, state, preview: true, engines: [downEngine()] });
    expect(appsIn(preview.declared)["web-1-app"]!.inputs["command"]).toEqual(["serve"]);
  });

  test("waits for its dependencies if they are reachable on its network", async () => {
    const image = "nginx:1.29";
    const all = {
      web: { count: 1, app: { image, after: ["db", "worker", "hidden"], command: ["serve"] } },
      db: { count: 2, app: { image, port: 5432, internal: true } },
      worker: { count: 1, app: { image } },
      hidden: { count: 1, app: { image, port: 80, check: "/", network: "private" } },
    };
    const config = { groups: JSON.stringify(all), balancer: JSON.stringify({ port: 8080 }) };
    const { declared } = await deploy({ config });
    const { "web-1-app": web, "db-1-app": db } = appsIn(declared);
    expect(web!.inputs).toMatchObject({
      entrypoints: ["/bin/sh", "-c", expect.stringContaining("wait_for db 5432"), "after"],
      command: ["serve"],
    });
    expect(JSON.stringify(web!.inputs)).not.toMatch(/wait_for (worker|hidden)/);
    expect(db!.inputs).not.toHaveProperty("entrypoints");

    const engine = new FakeEngine();
    engine.addImage(imageId, { files: { "/bin/serve": "" }, config: { Cmd: ["serve"] } });
    const withoutShell = appsIn((await deploy({ config, engines: [engine] })).declared);
    expect(withoutShell["web-1-app"]!.inputs).not.toHaveProperty("entrypoints");
  });

  test("has files of the project, of which the state has only the content", async () => {
    const files = { "/etc/site.conf": "examples/web/Dockerfile", "/serve": "./examples/web/serve" };
    const { declared } = await deploy({ config: { groups: groups(1, { files }) } });
    const { inputs } = appsIn(declared)["web-1-app"]!;
    expect(revealSecret(inputs["uploads"])).toMatchObject([
      { file: "/etc/site.conf", contentBase64: readFileSync("examples/web/Dockerfile", "base64") },
      { file: "/serve", permissions: "0755" },
    ]);
    expect(JSON.stringify(declared)).not.toContain("examples/web");
  });

  test("shares a volume with the other instances, which the release lets run beside each other", async () => {
    const app = { sharedVolumes: { uploads: "/uploads" }, volumes: { cache: "/cache" } };
    const { declared } = await deploy({ config: { groups: groups(2, app) } });
    const volumes = Object.values(appsIn(declared)).map(({ inputs }) => inputs["volumes"]);
    expect(volumes).toEqual(
      [1, 2].map((index) => [
        { containerPath: "/uploads", volumeName: "serf-test-web-0-uploads" },
        { containerPath: "/cache", volumeName: `serf-test-web-${index}-cache` },
      ]),
    );
    expect(told(declared, "release")["apps"]).toMatchObject([
      { sharedVolumes: ["serf-test-web-0-uploads"] },
    ]);
  });

  test("is built from any folder, and moving the folder does not change a state that has the image", async () => {
    const folder = mkdtempSync(join(tmpdir(), "serf-web-"));
    writeFileSync(join(folder, "Dockerfile"), "FROM scratch\n");
    const build = { context: folder, target: "web", args: { N: "1" } };
    const config = { groups: groups(1, { image: undefined, build }) };
    const { declared } = await deploy({ config });
    rmSync(folder, { recursive: true });
    const input = told(declared, "web-app-build");
    expect(input).toMatchObject({ target: "web", buildArgs: { N: "1" } });
    expect(input["context"]).toBe(relative(".", folder));
  });

  test("that gets connections keeps its port in the balancer's container", async () => {
    const labels = [{ label: "serf.group", value: "balancer" }];
    const ports = [5432, 5433].map((external, index) => ({ external, internal: 9000 + index }));
    const balancer = { name: "serf-test-balancer-1", labels, ports };
    const { declared } = await deploy({
      config: {
        groups: groups(1, { check: undefined, tcp: 5433 }),
        balancer: JSON.stringify({ port: 8080 }),
      },
      state: stateOf([[types.container, "balancer-1", balancer]]),
    });
    expect(ofType(declared, types.container)["balancer-1"]!.inputs["ports"]).toMatchObject([
      { external: 8080, internal: 8080 },
      { external: 5433, internal: 9001 },
    ]);
    expect(told(declared, "release")["balancing"]).toMatchObject({ apps: [{ tcpInside: 9001 }] });
  });
});

test("a scheduled app has one container, which only the scheduler starts, after the other apps are released", async () => {
  const schedule = "0 3 * * 1-5";
  const job = { image: "report", schedule, timeZone: "Europe/Berlin", runTimeout: 60 };
  const all = {
    web: { count: 1, app: { image: "nginx:1.29", port: 80 } },
    nightly: { count: 2, app: job },
  };
  const { declared } = await deploy({ config: { groups: JSON.stringify(all) } });
  const { [`nightly-1-app`]: first, clock, ...others } = ofType(declared, types.container);
  expect(Object.keys(others)).not.toContain("nightly-2-app");
  expect(first!.inputs).toMatchObject({ restart: "no", start: false, mustRun: false });
  expect(labelsIn(first!)).toMatchObject({
    "serf.role": "job",
    "serf.schedule": "Europe/Berlin 0 3 * * 1,2,3,4,5",
    "serf.timeout": "60",
  });
  expect(clock!.inputs).toMatchObject({
    networkMode: "none",
    readOnly: true,
    capabilities: { drops: ["ALL"] },
    envs: [expect.stringMatching(/"serf\.stack=test",.*"serf\.role=job"/)],
  });
  expect(told(declared, "release")).toMatchObject({ apps: [{ group: "web" }] });
  const names = declared.map(({ name }) => name);
  expect(names.indexOf("nightly-1-app")).toBeGreaterThan(names.indexOf("release"));
});
