import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { ask } from "../../support/ask.ts";
import { addressesOf, containersWith } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

const stack = "e2e-networks";
const [port, statsPort] = [18_126, 18_127];
const app = { build: "./examples/web", port: 8000 };
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });

/** @param blog the extra settings of the blog's app. */
async function bringUp(blog: object): Promise<void> {
  project.configure(stack, {
    hostAgent: false,
    joiners: 0,
    groups: {
      shop: { count: 2, app: { ...app, host: "shop.example", network: "shop" } },
      blog: { count: 1, app: { ...app, check: "/", path: "/", ...blog } },
    },
    balancer: { port, stats: statsPort },
  });
  await project.succeed("start", "--stack", stack);
}

beforeAll(() => bringUp({}));

async function containerOf(group: string): Promise<string> {
  const [container = ""] = await containersWith(stack, { role: "app", group });
  return container;
}

async function reaches(group: string, address: string, port: number): Promise<boolean> {
  const command = ["busybox", "nc", "-w", "3", address, String(port), "-e", "true"];
  return await docker(["exec", await containerOf(group), ...command]).then(
    () => true,
    () => false,
  );
}

test("the balancer reaches an app on a separate network, and other apps do not", async () => {
  const askFor = (host: string) => ask(port, "/", "GET", { host });
  expect((await askFor("shop.example")).status).toBe(200);
  expect((await askFor("blog.example")).status).toBe(200);
  const [shop = ""] = await addressesOf(await containerOf("shop"));
  const [blog = ""] = await addressesOf(await containerOf("blog"));
  expect(await reaches("shop", shop, 8000)).toBe(true);
  expect(await reaches("blog", blog, 8000)).toBe(true);
  expect(await reaches("blog", shop, 8000)).toBe(false);
  expect(await reaches("shop", blog, 8000)).toBe(false);
});

test("no app reaches the balancer's statistics", async () => {
  const metrics = await (await fetch(`http://127.0.0.1:${statsPort}/metrics`)).text();
  expect(metrics).toMatch(/^haproxy_backend_http_requests_total\{proxy="shop"/m);
  const seen = await Promise.all(
    (await addressesOf(`serf-${stack}-balancer-1`)).flatMap((address) =>
      ["shop", "blog"].map(async (group) => {
        const script = `printf 'GET / HTTP/1.0\\r\\n\\r\\n' | busybox nc -w 3 ${address} 8404`;
        return await docker(["exec", await containerOf(group), "sh", "-c", script]).catch(() => "");
      }),
    ),
  );
  expect(seen).toEqual(["", "", "", ""]);
});

test("a second network diverts no requests", async () => {
  await bringUp({ network: "blog" });
  expect((await fetch(`http://127.0.0.1:${port}/`)).status).toBe(200);
  const [blog = ""] = await addressesOf(await containerOf("blog"));
  expect(await reaches("shop", blog, 8000)).toBe(false);
});
