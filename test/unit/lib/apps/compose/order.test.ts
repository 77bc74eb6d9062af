import { beforeEach, expect, test } from "vitest";
import type { ComposeService } from "../../../../../lib/apps/compose/model.ts";
import { randomNumbers } from "../../../../support/random.ts";
import {
  built,
  convert,
  engineWith,
  enterEmptyFolder,
  image,
  published,
  volume,
} from "./converted.ts";

beforeEach(enterEmptyFolder);

const completed = { condition: "service_completed_successfully" };
const plainImage = engineWith({ [image]: {}, "other:1": {} });

test("services that name an image which another one builds get that build", () => {
  const { apps } = convert({
    migrate: { image: "mine:latest", command: ["migrate"] },
    web: { ...built(), image: "mine", depends_on: { migrate: completed } },
    worker: { image: "mine", command: ["work"] },
  });
  expect(apps).toEqual({
    web: { build: ".", release: ["migrate"] },
    worker: { build: ".", command: ["work"] },
  });
});

test("the site runs the migration, and the other apps that waited for it start after the site", () => {
  const { apps, decisions } = convert({
    celery: { image, depends_on: { migrate: completed } },
    migrate: { image, command: ["migrate"] },
    web: {
      image,
      ports: [{ ...published("8000", 8000), host_ip: "127.0.0.1" }],
      depends_on: { migrate: completed },
    },
  });
  expect(apps).toEqual({
    celery: { image, after: ["web"] },
    web: { image, port: 8000, release: ["migrate"] },
  });
  expect(decisions).toBe("");
});

test("a chain of one-shot services runs in order, each with the image's entrypoint", () => {
  const services = {
    fill: { image, command: ["fill"], depends_on: { migrate: completed } },
    migrate: { image, command: ["migrate"] },
    web: { image, depends_on: { fill: completed } },
  };
  expect(convert(services, {}, plainImage).apps["web"]).toEqual({
    image,
    release: ["/bin/sh", "-c", "migrate && exec fill"],
  });
  const rails = engineWith({ [image]: { entrypoint: ["rails"], command: ["server"] } });
  expect(convert(services, {}, rails).apps["web"]).toEqual({
    image,
    entrypoint: ["/bin/sh", "-c"],
    command: ["exec rails server"],
    release: ["rails migrate && exec rails fill"],
  });
  expect(convert(services).decisions).toContain("web, command: ");
});

test("a migration that nobody waits for is no app, unlike a server that migrates first", () => {
  const { apps, decisions } = convert({
    schema: { image, command: ["manage.py", "migrate"] },
    web: { image, command: ["sh", "-c", "manage.py migrate && serve"] },
  });
  expect(Object.keys(apps)).toEqual(["web"]);
  expect(apps["web"]).toMatchObject({ release: ["manage.py", "migrate"] });
  expect(decisions).toContain("schema, service: seems to run once");
});

test("a migration keeps its volume, and settings that it would lose need a decision", () => {
  const volumes = [volume("data", "/data")];
  const { apps, decisions } = convert({
    migrate: { image, command: ["migrate"], volumes, user: "root", environment: { ROLE: "admin" } },
    web: { image, volumes, depends_on: { migrate: completed } },
  });
  expect(apps["web"]).toMatchObject({ sharedVolumes: { data: "/data" } });
  expect(decisions).toContain("migrate, environment: ROLE");
  expect(decisions).toContain("migrate, user: ");
});

test("in any graph, each service starts after the one-shot services that it waited for, or the import asks", () => {
  const random = randomNumbers(91);
  let kept = 0;
  for (let round = 0; round < 300; round++) {
    const names = Array.from(
      { length: 6 },
      (_, index) => `${random() < 0.4 ? "once" : "app"}${index}`,
    );
    const isOnce = (name: string) => name.startsWith("once");
    const edges = new Map(
      names.map((name, index) => [name, names.slice(0, index).filter(() => random() < 0.4)]),
    );
    edges.set("app9", names.filter(isOnce));
    const services = [...edges].map(([name, needs]): [string, ComposeService] => [
      name,
      {
        image: random() < 0.8 ? image : "other:1",
        command: [name],
        depends_on: Object.fromEntries(needs.map((need) => [need, isOnce(need) ? completed : {}])),
      },
    ]);
    const { apps, decisions } = convert(
      Object.fromEntries(services.sort(() => random() - 0.5)),
      {},
      plainImage,
    );
    const stepsOf = (app: string): string[] =>
      JSON.stringify(apps[app]!["release"] ?? "").match(/once\d/g) ?? [];
    /** What has finished or is healthy before an app starts, in order. */
    const before = (app: string): string[] => [
      ...((apps[app]!["after"] ?? []) as string[]).flatMap((other) => [...before(other), other]),
      ...stepsOf(app),
    ];
    const hostOf = (name: string) =>
      Object.keys(apps).find((app) => app === name || stepsOf(app).includes(name));
    for (const [name, needs] of edges) {
      const host = hostOf(name);
      if (host === undefined) expect(decisions).toContain(`${name}, service: is left out`);
      else {
        const earlier = isOnce(name)
          ? before(host).slice(0, before(host).indexOf(name))
          : before(host);
        expect(earlier, JSON.stringify([...edges])).toEqual(
          expect.arrayContaining(needs.filter(hostOf)),
        );
        kept += Number(isOnce(name));
      }
    }
  }
  expect(kept).toBeGreaterThan(400);
});

test("the note on a migration says that the old version serves meanwhile", () => {
  const { listed } = convert({ migrate: { image, command: ["migrate"] }, web: { image } });
  expect(listed).toContain("while the old version serves, which keeps serving if it fails");
});
