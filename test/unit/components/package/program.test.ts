import { createServer } from "node:net";
import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import type { SerfClusterArgs, SerfMember } from "../../../../components/package/serfCluster.ts";

// A unit test of a user's program that follows Pulumi's guide, as shown in docs/teams/component.md, without our own mocks.

// A user may have edited index.ts.
vi.mock(import("../../../../index.ts"), () => import("../../../support/program.ts"));

const folder = mkdtempSync(join(tmpdir(), "serf-unit-"));
let calls = 0;
const engine = createServer((socket) => {
  calls++;
  socket.destroy();
});
const declared: pulumi.runtime.MockResourceArgs[] = [];

beforeAll(async () => {
  const socket = join(folder, "engine.sock");
  await new Promise<void>((resolve) => engine.listen(socket, resolve));
  vi.stubEnv("DOCKER_HOST", `unix://${socket}`);
  await pulumi.runtime.setMocks(
    {
      newResource: (args) => {
        declared.push(args);
        return { id: `${args.name}-id`, state: args.inputs as object };
      },
      call: ({ token }) => {
        throw new Error(`unexpected call of ${token}`);
      },
    },
    "mall",
    "test",
  );
});

afterAll(() => {
  engine.close();
  rmSync(folder, { recursive: true });
});

/** The members of a cluster, as a unit test of its program sees them. */
async function membersOf(name: string, args: SerfClusterArgs) {
  const { SerfCluster } = await import("../../../../components/package/serfCluster.ts");
  const { members } = new SerfCluster(name, args);
  return await new Promise<readonly SerfMember[]>((resolve) => members.apply(resolve));
}

test("a unit test sees what a cluster declares, and needs neither an engine nor an organization", async () => {
  const members = await membersOf("shop", {
    groups: { web: { count: 2, app: { image: "nginx:1.29", port: 80 } } },
    balancer: { port: 8080 },
    maxUnavailable: 1,
  });
  expect(members).toHaveLength(4);
  expect(members).toContainEqual({
    name: "mall-test-shop-web-1",
    address: expect.stringMatching(/^10\.83\./) as string,
    status: "alive",
    tags: { role: "web", app: "80" },
  });
  const images = declared
    .filter(({ type, name }) => type.endsWith(":Container") && name.endsWith("-app"))
    .map(({ name, inputs }) => [name, (inputs as { image: string }).image]);
  expect(images).toEqual([
    ["shop-web-1-app", "nginx:1.29"],
    ["shop-web-2-app", "nginx:1.29"],
  ]);
  expect(calls).toBe(0);
});

test.each([
  ["spread", { engines: [{ name: "a", host: "tcp://a.example" }] }, ["joiner-1", "seed"]],
  ["services", { swarm: "services" as const }, ["host.1", "joiner.1", "seed.1"]],
])("it sees the members of %s", async (name, place, expected) => {
  const all = await membersOf(name, { ...place, registry: "registry.example/serf", joiners: 1 });
  expect(all.map((member) => member.name).sort()).toEqual(
    expected.map((member) => `mall-test-${name}-${member}`),
  );
  const provider = declared.find((resource) => resource.name === `${name}-engine-a`);
  if (name === "spread") expect(provider?.inputs).toMatchObject({ host: "tcp://a.example:2375" });
});

test("it runs in a folder without Pulumi.yaml, as at the root of a monorepo", async () => {
  const root = process.cwd();
  // The source, unlike the installed package, finds its build context in the working directory.
  symlinkSync(join(root, "docker"), join(folder, "docker"));
  process.chdir(folder);
  onTestFinished(() => process.chdir(root));
  expect(await membersOf("root", { joiners: 2 })).toHaveLength(3);
});
