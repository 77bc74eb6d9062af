import * as pulumi from "@pulumi/pulumi";
import { afterEach, expect, test, vi } from "vitest";
import { composeLabels } from "../../lib/apps/compose/converted.ts";
import { FakeEngine, refusal, startable } from "../../support/fakeEngine.ts";
import { deploy } from "../../support/program.ts";

afterEach(() => vi.restoreAllMocks());

test("the program prints the warnings and notes about the settings of apps", async () => {
  const warn = vi.spyOn(pulumi.log, "warn").mockResolvedValue(undefined);
  const info = vi.spyOn(pulumi.log, "info").mockResolvedValue(undefined);
  const groups = JSON.stringify({
    web: { count: 1, app: { image: "site:1", port: 80, host: "shop.example" } },
    db: { count: 1, app: { image: "db:1", port: 5432 } },
  });
  const balancer = JSON.stringify({ port: 8080, tls: { port: 8443, email: "ops@shop.example" } });
  await deploy({ config: { groups, balancer } });
  expect(warn).toHaveBeenCalledWith(expect.stringContaining("asks at port 80 of each host"));
  expect(info).toHaveBeenCalledWith(
    expect.stringContaining("groups.db.app has a port, but neither"),
  );
});

test.for([true, false])(
  "a new stack warns of the imported project's containers (preview: %s)",
  async (preview) => {
    const warn = vi.spyOn(pulumi.log, "warn").mockResolvedValue(undefined);
    const engine = new FakeEngine();
    engine.addContainer("shop-db-1", {
      labels: composeLabels("db"),
      state: "exited",
      restartPolicy: "always",
    });
    await deploy({ config: { importedFrom: "shop" }, engines: [engine], preview });
    expect(warn).toHaveBeenCalledWith(
      expect.stringContaining("docker update --restart=no shop-db-1"),
    );
  },
);

test.for([true, false])(
  "a new stack is refused without the imported project's data (preview: %s)",
  async (preview) => {
    const engine = new FakeEngine();
    const anonymous = "a".repeat(64);
    engine.addContainer("shop-db-1", {
      labels: composeLabels("db"),
      volumes: { "/a": "shop_a", "/b": "shop_b", "/c": anonymous, "/node_modules": anonymous },
      hostFolders: { "/d": "/srv/d", "/e": "/srv/e" },
    });
    engine.addVolume("serf-test-db-1-b");
    const app = {
      image: "db:1",
      volumes: { a: "/a", b: "/b", d: "/d", new: "/new" },
      hostFolders: { "/e": "/srv/e" },
    };
    const groups = JSON.stringify({ db: { count: 1, app } });
    await expect(
      deploy({ config: { importedFrom: "shop", groups }, engines: [engine], preview }),
    ).rejects.toThrow("copied: serf-test-db-1-a, serf-test-db-1-c, serf-test-db-1-d. ");
    await deploy({ config: { groups }, engines: [engine], preview });
  },
);

test("a volume that is named like a folder of the image does not count as the copy of that folder", async () => {
  const engine = new FakeEngine();
  engine.addContainer("shop-db-1", {
    labels: composeLabels("db"),
    volumes: { "/other": "shop_data", "/data": "a".repeat(64) },
  });
  engine.addVolume("serf-test-db-1-data");
  const app = { image: "db:1", volumes: { data: "/other" } };
  const groups = JSON.stringify({ db: { count: 1, app } });
  const preview = () =>
    deploy({ config: { importedFrom: "shop", groups }, engines: [engine], preview: true });
  await expect(preview()).rejects.toThrow("copied: serf-test-db-1-data-image. ");
  engine.addVolume("serf-test-db-1-data-image");
  await preview();
});

test("a preview refuses a copy that is older than Compose's last start, and warns of a new tag with the imported digest", async () => {
  const warn = vi.spyOn(pulumi.log, "warn").mockResolvedValue(undefined);
  const engine = new FakeEngine();
  const image = `db:2@sha256:${"a".repeat(64)}`;
  engine.addImage("sha256:0123", { ...startable, names: ["db:1", image] });
  engine.addContainer("shop-db-1", {
    image: "db:1",
    labels: composeLabels("db"),
    volumes: { "/a": "shop_a", "/b": "shop_b" },
    startedAt: "2026-01-02T00:00:00.5Z",
  });
  engine.answers["GET /distribution/db:2/json"] = refusal(500, "no route to host");
  const copy = engine.addVolume("serf-test-db-1-a");
  copy.createdAt = "2026-01-01T00:00:00Z";
  engine.addVolume("serf-test-db-1-b").createdAt = "2026-01-02T00:00:00Z";
  const groups = JSON.stringify({
    db: { count: 1, app: { image, volumes: { a: "/a", b: "/b" } } },
  });
  const preview = () =>
    deploy({ config: { importedFrom: "shop", groups }, engines: [engine], preview: true });
  await expect(preview()).rejects.toThrow("ran again: serf-test-db-1-a. ");
  copy.createdAt = "2026-01-02T00:00:00Z";
  await preview();
  expect(warn).toHaveBeenCalledWith(expect.stringContaining("still has the digest of db:1"));
});
