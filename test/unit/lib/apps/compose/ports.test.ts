import { beforeEach, expect, test } from "vitest";
import type { ComposeService } from "../../../../../lib/apps/compose/model.ts";
import { built, convert, engineWith, enterEmptyFolder, image, published } from "./converted.ts";

beforeEach(enterEmptyFolder);

test.each([1880, 5678, 9000, 2283, 4000, 7777])(
  "an app on port %i is the site, and not Adminer",
  (port) => {
    const { settings, apps, decisions } = convert({
      admin: { image: "adminer:5", ports: [published("8081", 8080)] },
      app: { image, ports: [published(String(port), port)] },
    });
    expect(settings["balancer"]).toMatchObject({ port });
    expect(apps["admin"]).toMatchObject({ internal: true, ports: ["8081:8080"] });
    // Nothing says that this one speaks HTTP.
    expect(decisions.includes("speaks only HTTP")).toBe(port === 7777);
  },
);

test("in a project of tools, the dashboard is the site, and not its data source", () => {
  const { settings } = convert({
    grafana: {
      image: "grafana/grafana",
      ports: [published("3000", 3000)],
      depends_on: { logs: {} },
    },
    logs: { image: "grafana/loki", ports: [published("3100", 3100)] },
  });
  expect(settings["balancer"]).toMatchObject({ port: 3000 });
});

test("ports of other protocols get no balancer, and no advice about one", () => {
  const { settings, listed } = convert({
    db: { image: "postgres:18", ports: [published("5433", 5432)] },
    git: { image, ports: [published("2222", 22)] },
  });
  expect(settings).not.toHaveProperty("balancer");
  expect(listed).not.toContain("balancer.");
});

test("a proxy on the host is trusted only if the site listens on loopback", () => {
  const balancerOn = (address: string) =>
    convert({ web: { image, ports: [{ ...published("3000", 3000), host_ip: address }] } }).settings[
      "balancer"
    ];
  expect(balancerOn("127.0.0.1")).toEqual({
    port: 3000,
    address: "127.0.0.1",
    trustedProxies: ["host"],
  });
  expect(balancerOn("0.0.0.0")).toEqual({ port: 3000, address: "0.0.0.0" });
});

test.each<[ComposeService, number | undefined]>([
  [{ image: "postgres:18" }, 5432],
  [{ image: "postgres:18", environment: { DB_PORT: "5432", APP_PORT: "8000" } }, 5432],
  [{ image: "docker.io/library/mysql:8", command: ["--skip-log-bin"] }, 3306],
  [{ image: "redis", command: ["redis-server", "--appendonly", "yes"] }, 6379],
  [{ image: "store:1" }, 7000],
  [{ image: "store:1", command: ["compact"] }, undefined],
  [{ image: "redis", command: ["redis-server", "--port", "6380"] }, undefined],
  [{ image: "postgres:18", environment: { PGPORT: "5433" } }, undefined],
  [{ image: "postgres:18", command: ["pg_dump", "-h", "postgres"] }, undefined],
])("the dependency %j has the port %s", (db, port) => {
  const images = {
    "store:1": { ports: ["7000/tcp"] },
    "mysql:8": { ports: ["3306/tcp", "33060/tcp"] },
  };
  const { apps, listed } = convert(
    { db, web: { image, depends_on: { db: {} } } },
    {},
    engineWith(images),
  );
  expect(apps["db"]!["port"]).toBe(port);
  expect(listed).toContain("db, expose: ");
});

test("only the stage that becomes the image counts in a Dockerfile", () => {
  const { build } = built(`FROM base AS common
EXPOSE \\
  7000
HEALTHCHECK CMD probe
FROM common AS live
FROM base
EXPOSE 9229
`);
  const live = { build: { ...build!, target: "live" } };
  const { apps } = convert({
    api: { ...live, healthcheck: { disable: true } },
    debug: { build: build! },
    worker: { ...live, command: ["work"], depends_on: { api: {}, debug: {} } },
  });
  expect(apps).toMatchObject({
    api: { port: 7000 },
    debug: { port: 9229 },
    worker: { checkCommand: "none" },
  });
});

test.for([undefined, "127.0.0.1"])(
  "a port on the address %s gets a warning if other hosts lose it",
  (address) => {
    const ports = [published("8000", 8000), published("2222", 22)].map((port) => ({
      ...port,
      ...(address && { host_ip: address }),
    }));
    const lost = convert({ web: { image, ports } }).warnings.match(/\S+(?= is published on 127)/g);
    expect(lost).toEqual(address ? null : ["8000", "2222:22"]);
  },
);
