import * as pulumi from "@pulumi/pulumi";
import { chmodSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import {
  configurationsIn,
  type Declared,
  labelsIn,
  ofType,
  revealSecret,
  stateOf,
  told,
  types,
} from "./support/mocks.ts";

import { deploy, downEngine, names } from "./support/program.ts";
import { temporaryFolder } from "./support/temporaryFolder.ts";

const workload = {
  image: "nginx:1.29",
  command: ["serve", "--fast"],
  environment: { MODE: "test" },
  user: "101",
  port: 80,
};

async function deployWith(web: object, config: Record<string, string> = {}): Promise<Declared[]> {
  const groups = JSON.stringify({ web: { count: 2, ...web } });
  return (await deploy({ config: { joiners: "1", groups, ...config } })).declared;
}

const containerOf = (declared: readonly Declared[], name: string) =>
  ofType(declared, types.container)[name]!;

test("a member with a workload is still one container, and the others do not change", async () => {
  const [plain, declared] = [await deployWith({}), await deployWith({ workload })];
  expect(names(declared, types.container)).toEqual(["joiner-1", "seed", "web-1", "web-2"]);
  for (const name of ["seed", "joiner-1"]) {
    expect(containerOf(declared, name).inputs).toEqual(containerOf(plain, name).inputs);
  }
  const web = containerOf(declared, "web-1");
  expect(web.inputs).toMatchObject({
    image: ofType(declared, types.image)["web-workload"]!.inputs["name"],
    command: [
      "web.json",
      "-node=serf-test-web-1",
      "-bind=172.30.0.4:7946",
      "--",
      "serve",
      "--fast",
    ],
    user: "101",
    readOnly: false,
    restart: "always",
    securityOpts: ["no-new-privileges=true"],
    // Not the volume with the other members' data.
    volumes: [
      { containerPath: "/etc/serf/config", readOnly: true },
      { containerPath: "/var/cache/serf", volumeName: "serf-test-data.web.1" },
    ],
  });
  expect(web.inputs["envs"]).toContain("MODE=test");
  expect(web.inputs).not.toHaveProperty("memory");
  expect(labelsIn(web)).toMatchObject({ "serf.role": "joiner", "serf.workload": "nginx:1.29" });
});

test.for([
  [{ workload: { ...workload, image: "nginx:1.30" } }, true],
  [{ workload: { ...workload, user: undefined } }, true],
  [{ workload: { ...workload, port: 81 } }, true],
  [{ workload: { ...workload, limits: { cpus: 2 } } }, true],
  [{ workload, serfVersion: "0.10.4" }, true],
  [{ workload, agent: { reconnect_timeout: "1h" } }, true],
  [{ workload, agent: { log_level: "debug" } }, false],
  [{ workload, tags: { zone: "a" }, handlers: { reconfigure: "user" } }, false],
] as const)("%j replaces the member: %s", async ([web, isReplaced]) => {
  const specOf = async (group: object) =>
    labelsIn(containerOf(await deployWith(group), "web-1"))["serf.spec"];
  expect((await specOf(web)) !== (await specOf({ workload }))).toBe(isReplaced);
});

test("the user's handlers are checked in the image that runs them, before any configuration is written", async () => {
  expect(names(await deployWith({ workload }), types.command).join()).not.toContain("-handlers");
  const declared = await deployWith({ workload, handlers: { reconfigure: "member-join" } });
  const order = declared.filter(({ type }) => type === types.command).map(({ name }) => name);
  expect(order.filter((name) => /-handlers$|^storage$/.test(name))).toEqual([
    "web-workload-handlers",
    "storage",
  ]);
  expect(told(declared, "web-workload-handlers")).toMatchObject({
    image: containerOf(declared, "web-1").inputs["image"],
    handlers: { reconfigure: "groups.web.handlers.reconfigure" },
  });
});

test.for([
  [undefined, 100],
  [3600, 3610],
] as const)("with stopTimeout %s, a member has %i s to stop", async ([stopTimeout, seconds]) => {
  const { inputs } = containerOf(
    await deployWith({ workload: { ...workload, stopTimeout } }),
    "web-1",
  );
  expect(inputs).toMatchObject({ stopTimeout: seconds, destroyGraceSeconds: seconds });
});

test.for([
  [{ volumes: { data: "/data" } }, '"stopTimeout":90'],
  [{ volumes: { data: "/data" }, stopTimeout: 0 }, '"stopTimeout":0'],
  [{ detachedVolumes: { cache: "/cache" } }, '"stopTimeoutWithData":90,"scratch":["/cache"]'],
] as const)("with %j, the member is told %s", async ([more, expected]) => {
  const { inputs } = containerOf(await deployWith({ workload: { ...workload, ...more } }), "web-1");
  expect(inputs["envs"]).toContainEqual(expect.stringContaining(expected));
});

test("containerOptions add to what a member needs, and the stop signal is the workload's", async () => {
  const tmpfs = { "/cache": "" };
  const containerOptions = { shmSize: 256, groupAdds: ["50"], tmpfs, stopSignal: "SIGQUIT" };
  const declared = await deployWith({ workload: { ...workload, containerOptions } });
  const { inputs } = containerOf(declared, "web-1");
  expect(inputs).toMatchObject({ shmSize: 256, groupAdds: ["7946", "50"] });
  expect(Object.keys(inputs["tmpfs"] as object).sort()).toEqual(["/cache", "/run/serf"]);
  expect(inputs).not.toHaveProperty("stopSignal");
  expect(inputs["envs"]).toContainEqual(expect.stringContaining('"stopSignal":"SIGQUIT"'));
});

test("a member gets its files, variables and secrets, and is replaced only if one of them changes", async () => {
  vi.stubEnv("PULUMI_CONFIG_SECRET_KEYS", '["serf:secrets"]');
  const folder = temporaryFolder();
  const [file, envFile] = [join(folder, "file"), join(folder, "env")];
  const web = { workload: { ...workload, files: { "/file": file }, envFile, secrets: ["key"] } };
  const containerWith = async (text: string, variables: string, mode = 0o644) => {
    writeFileSync(file, text);
    chmodSync(file, mode);
    writeFileSync(envFile, variables);
    return containerOf(await deployWith(web, { secrets: '{"key":"value"}' }), "web-1");
  };
  const first = await containerWith("one", "A=1");
  expect(revealSecret(first.inputs["envs"])).toContain("A=1");
  for (const part of ["/run/secrets/key", "/file", btoa("one")])
    expect(JSON.stringify(first.inputs["uploads"])).toContain(`"${part}"`);
  const others = [
    await containerWith("one", "A=1 # a comment", 0o664),
    await containerWith("two", "A=1"),
    await containerWith("one", "B=1"),
    await containerWith("one", "A=1", 0o755),
  ];
  const isSame = (other: Declared) => labelsIn(other)["serf.spec"] === labelsIn(first)["serf.spec"];
  expect(others.map(isSame)).toEqual([true, false, false, false]);
});

test("a template is checked, written and awaited, and is no part of a member's container", async () => {
  const source = join(temporaryFolder(), "a.tmpl");
  writeFileSync(source, "{{ self.Name }}");
  const declared = await deployWith({ workload: { ...workload, templates: { "/a": { source } } } });
  const plain = await deployWith({ workload });
  expect(containerOf(declared, "web-1").inputs).toEqual(containerOf(plain, "web-1").inputs);
  const steps = ["web-workload-templates", "storage", "joiners", "convergence", "web-templates"];
  const order = declared.filter(({ type }) => type === types.command).map(({ name }) => name);
  expect(order.filter((name) => steps.includes(name))).toEqual(steps);
  expect(told(declared, "web-workload-templates")).toMatchObject({
    image: containerOf(declared, "web-1").inputs["image"],
    user: "101",
  });
  const { members, revision } = told(declared, "web-templates") as Record<string, string>;
  expect(members).toEqual(["serf-test-web-1", "serf-test-web-2"]);
  const written = JSON.stringify(ofType(declared, types.command)["joiners"]!.inputs["environment"]);
  for (const part of ["{{ self.Name }}", revision!]) expect(written).toContain(part);
});

test("a preview refuses a workload's env file that needs the shell", async () => {
  const envFile = join(temporaryFolder(), "env");
  writeFileSync(envFile, "URL=$HOST");
  const groups = JSON.stringify({ web: { count: 1, workload: { ...workload, envFile } } });
  await expect(deploy({ config: { groups }, preview: true })).rejects.toThrow(
    /groups.web.workload.envFile .* URL/,
  );
});

test.for([
  [{ reload: "SIGHUP" }, false, []],
  [{ reload: "restart" }, true, []],
  [{}, false, ["it has no reload"]],
  [{ reload: "SIGHUP", once: true }, false, ["once is true"]],
] as const)(
  "an edit of a template with %j replaces the members: %s, and warns that %j",
  async ([template, isReplaced, warnings]) => {
    const source = join(temporaryFolder(), "a.tmpl");
    const web = {
      count: 2,
      workload: { ...workload, templates: { "/a": { source, ...template } } },
    };
    writeFileSync(source, "before");
    const before = await deployWith(web);
    expect(JSON.stringify(configurationsIn(before, "joiners"))).not.toContain("restart");
    const recorded = [
      containerOf(before, "web-1"),
      ofType(before, types.command)["web-workload-templates"]!,
    ];
    const state = stateOf(recorded.map(({ type, name, inputs }) => [type, name, inputs]));
    writeFileSync(source, "after");
    const warn = vi.spyOn(pulumi.log, "warn").mockResolvedValue(undefined);
    onTestFinished(() => warn.mockRestore());
    const config = { joiners: "1", groups: JSON.stringify({ web }) };
    const { declared } = await deploy({ config, state, preview: true, engines: [downEngine()] });
    const specIn = (resources: Declared[]) =>
      labelsIn(containerOf(resources, "web-1"))["serf.spec"];
    expect(specIn(declared) !== specIn(before)).toBe(isReplaced);
    expect(
      warn.mock.calls
        .map(([text]) => text)
        .join()
        .match(/(?<=\/a is edited, but )[\w ]+/g) ?? [],
    ).toEqual(warnings);
  },
);
