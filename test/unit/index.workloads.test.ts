import { expect, test } from "vitest";
import { type Declared, labelsIn, ofType, told, types } from "./support/mocks.ts";

import { deploy, names } from "./support/program.ts";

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
    volumes: [{ containerPath: "/etc/serf/config", readOnly: true }],
  });
  expect(web.inputs["envs"]).toContain("MODE=test");
  expect(web.inputs).not.toHaveProperty("memory");
  expect(labelsIn(web)).toMatchObject({ "serf.role": "joiner", "serf.workload": "nginx:1.29" });
  expect(told(declared, "process-limits")).toHaveProperty("containers.length", 2);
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
