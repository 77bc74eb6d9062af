import { type GivenStack, invoke } from "../../support/invoke.ts";
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from "node:fs";
import { resolve } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { parse } from "yaml";
import "../../../cli/import.ts";
import { runPulumi } from "../../../cli/backend/runPulumi.ts";
import type { ComposeService } from "../../../lib/apps/compose/model.ts";
import { readCompose } from "../../../lib/apps/compose/read.ts";
import {
  bind,
  composeLabels,
  enterEmptyFolder,
  image,
  published,
  volume,
  write,
} from "../lib/apps/compose/converted.ts";
import { type FakeContainer, FakeEngine } from "../support/fakeEngine.ts";
import { stateOf, types } from "../support/mocks.ts";

vi.mock(import("../../../lib/apps/compose/read.ts"), () => ({ readCompose: vi.fn() }));
vi.mock(import("../../../cli/backend/runPulumi.ts"), async (original) => ({
  ...(await original()),
  runPulumi: vi.fn(),
}));

const file = "Pulumi.test.yaml";
const password = "correct-horse";
const db = { image, environment: { DB_PASSWORD: password } };

let engine: FakeEngine;
let printed: string[];

/** The output of `pulumi config --json` for the stack's file. */
function configInFile(): string {
  const { config = {} } = parse(readFileSync(file, "utf8")) as { config?: object };
  const values = Object.entries(config).map(([key, value]) => [
    key,
    { value: typeof value === "string" ? value : JSON.stringify(value) },
  ]);
  return JSON.stringify(Object.fromEntries(values));
}

beforeEach(() => {
  const buildContext = resolve("docker");
  enterEmptyFolder();
  mkdirSync(".serf");
  symlinkSync(buildContext, "docker");
  printed = [];
  vi.spyOn(console, "log").mockImplementation((line: string) => printed.push(line));
  engine = new FakeEngine();
  engine.addImage("sha256:0123", { names: [image] });
  engine.addContainer("shop-db-1", {
    image,
    labels: composeLabels("db", "shop", write("compose.yaml")),
  });
  vi.mocked(runPulumi)
    .mockReset()
    .mockImplementation((args) => {
      if (args[1] === "get") return Promise.resolve('{"db_password":"stored-value"}');
      if (args[1] !== "set") return Promise.resolve(configInFile());
      const secrets = "config: { 'serf:secrets': { db_password: { secure: encrypted } } }";
      return Promise.resolve(write(args[args.indexOf("--config-file") + 1]!, secrets));
    });
});

afterEach(() => vi.restoreAllMocks());

function importServices(
  services: Record<string, ComposeService>,
  given: Partial<GivenStack> = {},
  disabled: Record<string, ComposeService> = {},
) {
  const parsed = {
    disabled,
    folder: process.cwd(),
    inputs: [],
    documents: [],
    program: "compose",
  };
  const project = { name: "shop", services };
  vi.mocked(readCompose).mockResolvedValue({ ...parsed, project, listsEnvFiles: true });
  return invoke("import", [], { engines: [engine], ...given });
}

test("a password reaches only Pulumi's standard input, and no file, output or command line", async () => {
  engine.containers[0]!.env = [`DB_PASSWORD=${password}`];
  expect(await importServices({ db })).toBe(0);
  const { calls } = vi.mocked(runPulumi).mock;
  const [args, , options] = calls.find(([args]) => args[1] === "set")!;
  expect(args).toContain("--secret");
  expect(options).toEqual({ input: password });
  expect(readFileSync(file, "utf8")).toContain("secure: encrypted");
  const visible = [readFileSync(file, "utf8"), printed, calls.map(([args]) => args)];
  expect(visible.join()).not.toContain(password);
  expect(readdirSync(".serf").join()).not.toContain(".yaml");
});

test("a stack's file is not overwritten, and a changed secret is shown without its values", async () => {
  const original = "config: { 'serf:joiners': 1 }";
  write(file, original);
  expect(await importServices({ db }, { config: { secrets: "{}" } })).toBe(1);
  expect(readFileSync(file, "utf8")).toBe(original);
  expect(printed.join()).toContain("secrets.db_password: has another value");
  expect(printed.join()).not.toMatch(/correct-horse|stored-value/);
});

test("a deployed stack gets no file, even if its own is in another clone", async () => {
  vi.mocked(runPulumi).mockResolvedValue("{}");
  const resources = stateOf([[types.network, "network", {}]]);
  expect(await importServices({ db }, { resources })).toBe(1);
  expect(existsSync(file)).toBe(false);
});

test("no file is written if a secret cannot be encrypted", async () => {
  vi.mocked(runPulumi).mockRejectedValue(new Error("incorrect passphrase"));
  await expect(importServices({ db })).rejects.toThrow("incorrect passphrase");
  expect([readdirSync("."), readdirSync(".serf")].join()).not.toMatch(/(?<!compose)\.yaml/);
});

test("data that has to be copied first gives the exit code 2, and the command that copies it", async () => {
  engine.addVolume("shop_data");
  engine.containers[0]!.volumes = { "/data": "shop_data" };
  expect(await importServices({ db: { image, volumes: [volume("data", "/data")] } })).toBe(2);
  expect(printed.join()).toMatch(/shop_data:\/from:ro --volume serf-test-db-1-data:\/to/);
  expect(printed.join()).not.toContain("Decide");
});

test("the import fails if Pulumi reads other settings than it has written", async () => {
  vi.mocked(runPulumi).mockResolvedValue("{}");
  expect(await importServices({ db: { image } })).toBe(1);
  expect(printed.join()).toMatch(/What you have to fix in the file:[^]*- groups\.db: not set/);
});

test("the stack's file names the project that Compose was asked to read", async () => {
  await importServices({ db: { image } });
  expect(readCompose).toHaveBeenLastCalledWith([], { name: "shop", envFiles: [] });
  expect(readFileSync(file, "utf8")).toContain("serf:importedFrom: shop");
});

test.for([
  { has: "no mounts", warns: false, volumes: [], declared: {} },
  { has: "a cache", warns: false, volumes: [volume("cache", "/var/cache")], declared: {} },
  { has: "the time zone", warns: false, volumes: [bind("/etc/localtime", "/tz")], declared: {} },
  { has: "a volume", warns: true, volumes: [volume("data", "/data")], declared: {} },
  { has: "a volume of its image", warns: true, volumes: [], declared: { "/data": {} } },
])(
  "as in 0.3.0, a project with $has that never ran can start at once",
  async ({ warns, volumes, declared }) => {
    engine = new FakeEngine();
    engine.addImage("sha256:0123", { names: [image], config: { Volumes: declared } });
    expect(await importServices({ db: { image, volumes } })).toBe(0);
    expect(readFileSync(file, "utf8")).toContain(image);
    expect(printed.join().includes("Warnings:")).toBe(warns);
    expect(printed.join()).toContain("shop: no container of this project was found");
  },
);

test.for([
  ["missing", 0],
  ["data/.gitkeep", 0],
  ["data/rows", 2],
] as const)(
  "as in 0.3.0, a project that never ran and mounts ./data (%s) exits with %i",
  async ([path, code]) => {
    engine.containers = [];
    write(path);
    expect(await importServices({ db: { image, volumes: [bind("data", "/data")] } })).toBe(code);
    expect(printed.join()).toMatch(/data becomes a volume[^]*What else/);
  },
);

test.for([
  [8080, 0],
  [5432, 0],
  [80, 2],
  [443, 2],
] as const)("as in 0.3.0, port %i exits with %i", async ([port, code]) => {
  expect(await importServices({ db: { image, ports: [published(String(port), port)] } })).toBe(
    code,
  );
  expect(printed.join()).toMatch(/is published on 127.0.0.1 only[^]*What else/);
});

test("the import asks for a file with which the project was started", async () => {
  engine.containers[0]!.labels = composeLabels("db", "shop", "/srv/compose.yaml,/srv/prod.yaml");
  expect(await importServices({ db: { image } })).toBe(2);
  expect(printed.join().match(/was started with \S+/g)).toEqual([
    "was started with /srv/prod.yaml.",
  ]);
});

test.for<[string, Partial<FakeContainer>, ComposeService]>([
  ["MODE", { env: ["MODE=ran"] }, { environment: { MODE: "resolved" } }],
  ["MODE", { env: ["MODE=ran"] }, { environment: { MODE: null } }],
  ["MODE", {}, { environment: { MODE: "resolved" } }],
  ["its image", { image: "site:2" }, {}],
  ["its command", {}, { command: ["resolved"] }],
  ["the mount at /d", { volumes: { "/d": "other" } }, { volumes: [volume("data", "/d")] }],
  ["the mount at /d", { hostFolders: { "/d": "/srv/a" } }, { volumes: [bind("/srv/b", "/d")] }],
])("the import asks if %s is not what the container has: %j", async ([name, ran, service]) => {
  Object.assign(engine.containers[0]!, ran);
  expect(await importServices({ db: { image, ...service } })).toBe(2);
  expect(printed.join()).toContain(`db, container: differs from the stack in ${name}.`);
  expect(printed.join()).toContain(`To import again, first delete ${file}.`);
  expect(printed.join()).not.toMatch(/=ran|resolved/);
});

test("the image's variables are no difference", async () => {
  engine.addImage("sha256:4567", { names: ["db:1"], config: { Env: ["PATH=/bin", "A=1"] } });
  Object.assign(engine.containers[0]!, { image: "db:1", env: ["A=2", "UNSET", "PATH=/bin"] });
  const environment = { A: "2", UNSET: null };
  expect(await importServices({ db: { image: "db:1", environment } })).toBe(0);
});

function addService(service: string, fields: Partial<FakeContainer>): void {
  const labels = composeLabels(service, "shop", resolve("compose.yaml"));
  engine.addContainer(`shop-${service}-1`, { image, labels, ...fields });
}

test("the rollback to Compose starts the kept containers with their policies, but no tool that has exited", async () => {
  engine.containers[0]!.restartPolicy = "always";
  addService("web", { restartPolicy: "no", state: "exited" });
  addService("cron", { restartPolicy: "always" });
  addService("restore", { restartPolicy: "no", state: "exited" });
  const services = { db: { image }, web: { image, restart: "unless-stopped" } };
  expect(await importServices(services, {}, { cron: {}, restore: {} })).toBe(2);
  expect(printed.join()).toContain(
    "`docker update --restart=always shop-db-1 shop-cron-1 && docker update --restart=unless-stopped shop-web-1 && " +
      "compose -p shop start db web cron`",
  );
  expect(printed.join()).toMatch(/- cron: is left out.* It runs now[^]*What else[^]*- restore: /);
});

test("the rollback to Compose uses `docker start` if a service has no container, which Compose would refuse", async () => {
  await importServices({ db: { image }, migrate: { image } });
  expect(printed.join()).toContain("docker start shop-db-1`");
});

test("the import asks about a profile's service that would stay on the old data", async () => {
  const volumes = [volume("data", "/data")];
  await importServices({ db: { image, volumes } }, {}, { backup: { volumes } });
  expect(printed.join()).toMatch(/- backup: .* old data in shop_data[^]*Before the first start/);
});

test("the import names the other containers that mount what moves, or a folder above it", async () => {
  write("uploads/a.png");
  Object.assign(engine.containers[0]!, {
    volumes: { "/data": "shop_data" },
    hostFolders: { "/up": resolve("uploads") },
  });
  engine.addContainer("dump", { volumes: { "/from": "shop_data" }, state: "exited" });
  engine.addContainer("restic", { hostFolders: { "/from": `/host_mnt${resolve("..")}:ro` } });
  engine.addContainer("unrelated", {
    volumes: { "/a": "shop" },
    hostFolders: { "/b": resolve("up") },
  });
  await importServices({
    db: { image, volumes: [volume("data", "/data"), bind("uploads", "/up")] },
  });
  expect(printed.join()).toMatch(
    /shop_data [^.]* mounted by dump\.[^]*uploads [^.]* mounted by restic\./,
  );
});

test("a target that exists is a decision, unless it is the only copy", async () => {
  const services = { db: { image, volumes: [volume("data", "/data")] } };
  engine.addVolume("serf-test-db-1-data");
  await importServices(services);
  expect(printed.join()).not.toContain("volume rm");
  engine.addVolume("shop_data");
  await importServices(services);
  expect(printed.at(-1)).toMatch(/Decide[^]*`docker volume rm serf-test-db-1-data`[^]*retire/);
  engine.addContainer("dump", { volumes: { "/source": "serf-test-db-1-data" } });
  await importServices({ db: { image, volumes: [volume("data", "/data")] } });
  expect(printed.join()).toContain("remove dump and run `docker volume rm serf-test-db-1-data`");
});

test("a service that never had a container is a decision", async () => {
  expect(
    await importServices({ db: { image }, restore: { image }, off: { image, scale: 0 } }),
  ).toBe(2);
  expect(printed.join()).toContain("- restore, service: has no container");
});
