import { rmSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { packedPackage, programFor } from "../support/installedProgram.ts";

// A program with apps and a balancer, and with the options that Pulumi has for components. The tests run in order.

const port = 18_120;
const program = programFor("packaged-shop");

beforeAll(async () => {
  await program.install(await packedPackage());
  await program.pulumi("stack", "init", "test");
});

/** Writes the program. Its web servers respond with their host name, and one with the address of another container. */
function write(): void {
  program.write("Dockerfile", "ARG BASE\nFROM ${BASE}\n");
  program.declare(`
    import * as docker from "@pulumi/docker";
    import * as pulumi from "@pulumi/pulumi";
    import { SerfCluster } from "serf-cluster";

    const image = process.env.SERF_RUNTIME_IMAGE ?? "busybox";
    const serve = (folder: string) => ["busybox", "httpd", "-f", "-p", "8000", "-h", folder];
    const platform = new pulumi.ComponentResource("test:Platform", "platform");
    const first = new docker.Container("first", { image, command: ["sleep", "3600"] });
    const built = new docker.RemoteImage("built", {
      name: "packaged-shop-own:1",
      build: { context: ".", buildArgs: { BASE: image } },
    });
    const address = first.networkDatas.apply(([{ ipAddress }]) => ipAddress);
    const answer = 'mkdir /tmp/own && echo "$FIRST" > /tmp/own/first && exec httpd -f -p 8000 -h /tmp';
    const own = {
      image: built.name,
      command: ["sh", "-c", answer],
      environment: { FIRST: pulumi.interpolate\`first is at \${address}\` },
      port: 8000,
      path: "/own",
    };
    const shop = new SerfCluster("shop", {
      groups: {
        web: { count: 2, app: { image, command: serve("/etc"), port: 8000, check: "/hostname" } },
        own: { count: 1, tags: { first: address }, app: own },
        api: { count: 1, app: { container: "api", port: 8000, path: "/etc" } },
      },
      balancer: { port: ${port} },
    }, { dependsOn: first });
    new docker.Container("api", {
      image,
      command: serve("/"),
      hostname: "api",
      networksAdvanced: [{ name: shop.network, aliases: ["api"] }],
    }, { parent: platform, provider: shop.provider });
    export const url = shop.balancer.apply((balancer) => balancer?.url);
    export const apps = shop.apps;
    export const members = shop.members.apply((all) => all.map(({ name }) => name));
  `);
}

const up = () => program.pulumi("up", "--yes", "--skip-preview");

async function ask(path: string): Promise<string> {
  const answer = await fetch(`http://127.0.0.1:${port}${path}`);
  return (await answer.text()).trim();
}

test("the balancer of a program finds its apps, and a container that the program declares", async () => {
  write();
  await up();
  expect(await program.outputs()).toMatchObject({
    url: `http://127.0.0.1:${port}`,
    apps: { web: "web:8000", own: "own:8000", api: "api:8000" },
  });
  const answers = await Promise.all(Array.from({ length: 10 }, () => ask("/hostname")));
  expect([...new Set(answers)].sort()).toEqual(["shop-web-1", "shop-web-2"]);
  await expect.poll(() => ask("/etc/hostname"), { timeout: 10_000 }).toBe("api");
  expect(await ask("/own/first")).toMatch(/^first is at 172\.\d+/);
  expect(await program.command("members")).toMatch(/first=172\./);
  expect(await program.command("status")).toMatch(/api +1 of 1 +your own +\d/);
});

test("its monitor prints events until it is terminated", async () => {
  const command = ["node", "node_modules/serf-cluster/dist/cli/installed.js", "monitor"];
  const monitor = program.run("timeout", "30", ...command);
  const sending = setInterval(() => void program.command("event", "deploy", "1.4"), 7000);
  // The exit code of `timeout` shows that it terminated the program.
  await expect(monitor)
    .rejects.toThrow(/deploy/)
    .finally(() => {
      clearInterval(sending);
    });
});

test("another clone of the program sees no change, and removes everything", async () => {
  const clone = program.clone();
  await clone.pulumi("stack", "select", "test");
  await clone.pulumi("preview", "--expect-no-changes");
  await clone.pulumi("refresh", "--yes", "--skip-preview", "--expect-no-changes");
  await clone.pulumi("up", "--yes", "--skip-preview", "--expect-no-changes");
  await clone.pulumi("destroy", "--yes", "--skip-preview");
  rmSync(clone.folder, { recursive: true });
  expect(await program.remains()).toEqual([]);
});
