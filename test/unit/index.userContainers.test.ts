import { setTimeout as sleep } from "node:timers/promises";
import { describe, expect, test } from "vitest";
import { FakeEngine, startable } from "./support/fakeEngine.ts";
import { type Declared, imageId, ofType, stateOf, types } from "./support/mocks.ts";
import { addMember, deploy, names } from "./support/program.ts";
import { settingsErrorsOf } from "./support/settings.ts";

// The rules that hold for every kind of user's container. `live/long/workloads/values.test.ts` runs the values.

const image = "nginx:1.29";

describe.for([
  ["a workload", "workload", {}, "web-1"],
  ["an app", "app", {}, "web-1-app"],
  ["a job", "app", { schedule: "@daily" }, "web-1-app"],
] as const)("%s", ([, key, own, resource]) => {
  const groupsWith = (settings: object) =>
    JSON.stringify({ web: { count: 1, [key]: { image, ...own, ...settings } } });

  test("gives the provider no empty argument in `command`", async () => {
    const command = ["serve", "", "--save", "", "last"];
    const { declared } = await deploy({ config: { groups: groupsWith({ command }) } });
    const { inputs } = ofType(declared, types.container)[resource]!;
    expect((inputs["entrypoints"] as string[]).slice(-4)).toEqual(command.slice(0, 4));
    expect(inputs["command"]).toEqual(["last"]);
  });

  test("is not checked again while it stays as it is", async () => {
    const config = { groups: groupsWith({}) };
    const { inputs } = ofType((await deploy({ config })).declared, types.container)[resource]!;
    const engine = new FakeEngine();
    await deploy({
      config,
      engines: [engine],
      state: stateOf([[types.container, resource, inputs]]),
    });
    expect(engine.changes).not.toContain("POST /containers/create");
  });

  test.for([
    [{ files: { "/a": "absent" } }, "files has /a: absent, but there is no such file"],
    [{ files: { "/a/": "a" } }, "files has /a/: a, which is a file, but that path ends with /"],
    [{ envFile: "absent" }, "envFile has absent, but that file is missing"],
    [{ secrets: ["absent"] }, "secrets has absent, which is not in secrets"],
    [{ check: "/" }, `check is /, but port is not set; set the ${key}'s port`],
    [{ entrypoint: ["a\0b"] }, "entrypoint[0] has a null character"],
  ] as const)("is refused with %j", ([settings, error]) => {
    const facts = {
      sizeOf: (path: string) => (path === "a" ? 1 : undefined),
      readText: () => undefined,
    };
    expect(settingsErrorsOf({ groups: groupsWith(settings) }, facts)).toEqual([
      expect.stringContaining(`groups.web.${key}.${error}`),
    ]);
  });

  test.for([
    [{ command: ["serve", "a\0b"] }, "command[1] has a null character"],
    [{ environment: { A: "a\0b" } }, "environment.A has a null character"],
    [{ environment: { A: "é".repeat(65_535) } }, "environment.A takes 131072 bytes"],
    [{ secretEnvironment: { A: "binary" } }, "secretEnvironment.A has a null character"],
  ] as const)(
    "is refused with a value that Linux does not pass on, case %#",
    ([settings, error]) => {
      const values = { groups: groupsWith(settings), secrets: JSON.stringify({ binary: "a\0b" }) };
      expect(settingsErrorsOf(values, { isSecret: (name: string) => name === "secrets" })).toEqual([
        expect.stringContaining(`groups.web.${key}.${error}`),
      ]);
    },
  );
});

test.for(["workload", "app"])(
  "no member is replaced before the image of a new %s is checked",
  async (key) => {
    const engine = new FakeEngine();
    engine.addImage(imageId, startable);
    const state = stateOf([addMember(engine, "seed", "seed", "172.30.0.2")]);
    const declared: Declared[] = [];
    let declaredEarly: string[] | undefined;
    engine.answers["POST /containers/create"] = async () => {
      await sleep(300);
      declaredEarly = names(declared, types.container);
      return { Id: engine.addContainer("check", { image: imageId }).id };
    };
    const groups = JSON.stringify({ web: { count: 1, [key]: { image } } });
    await deploy({ config: { groups }, engines: [engine], state }, declared);
    expect(declaredEarly).toEqual([]);
  },
);
