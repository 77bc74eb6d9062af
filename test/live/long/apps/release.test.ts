import { afterAll, beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { servedDuring } from "../../support/load.ts";
import { containersWith } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

// What Pulumi replaces around a release, under constant load. engine/releases has the release itself.
// The tests run in order.

const stack = "e2e-release";
const port = 18_607;
const url = `http://127.0.0.1:${port}/`;
const enough = 10_000;
const tag = "serf-e2e-release-tag:latest";

const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });

/** Logs its runs, and responds with its version. */
const serve = `
mkdir -p /data /tmp/www/api /tmp/www/blog && echo "$VERSION" >> /data/runs
echo "$VERSION" | tee /tmp/www/index.html /tmp/www/api/index.html /tmp/www/blog/index.html
httpd -f -p 8000 -h /tmp/www &
trap 'kill "$!"' TERM
wait
`;

function group(VERSION: string, app: object = {}, count = 1) {
  const common = { build: "./site", port: 8000, check: "/", stopTimeout: 5, startTimeout: 10 };
  return { count, app: { ...common, environment: { VERSION }, ...app } };
}

const db = (version: number) =>
  group(`db ${version}`, { build: "./db", tcp: 18_143, check: undefined });

function configure(groups: object, others: object = {}): void {
  const blog = group("blog 1", { build: undefined, image: tag, path: "/blog" });
  const settings = { hostAgent: false, joiners: 0, balancer: { port }, ...others };
  project.configure(stack, { ...settings, groups: { ...groups, blog } });
}

const start = () => project.succeed("start", "--stack", stack);
const member = (name: string) => `serf-${stack}-${name}`;

beforeAll(async () => {
  const steps = ["USER 0", "COPY serve /serve", 'ENTRYPOINT ["sh", "/serve"]'];
  // The engine creates a volume for it, which does not count as data.
  project.writeImage("site", [...steps, "VOLUME /tmp"], { serve });
  project.writeImage("db", [...steps, "VOLUME /data"], { serve });
  const moved = 'ENTRYPOINT ["sh", "-c", "VERSION=moved exec sh /serve"]';
  project.writeImage("moved", [...steps, moved], { serve });
  const build = ["build", "--quiet", `--build-arg=RUNTIME_IMAGE=${await busyboxImage()}`];
  await docker([...build, `--tag=${tag}`, `--tag=${tag}-first`, project.path("site")], 120_000);
  await docker([...build, `--tag=${tag}-next`, project.path("moved")], 120_000);
  configure({ shop: group("shop 1", {}, 2), db: db(1) });
  await start();
});

afterAll(() => docker(["image", "rm", "--force", tag, `${tag}-first`, `${tag}-next`]));

test("a preview shows a tag that points to a different image, and says that an app with data stays at a new version", async () => {
  await docker(["tag", `${tag}-next`, tag]);
  configure({ shop: group("shop 1", {}, 2), db: db(2) });
  const changes = await project.succeed("preview", "--stack", stack);
  expect(changes).toMatch(/blog-1-app replace/);
  expect(changes).not.toMatch(/shop-\d-app replace/);
  expect(changes).toMatch(/db has data: .*before the release is complete, and stays/);
});

test("no request fails while a group is renamed, another takes over a path, a tag has moved and the seed is recreated", async () => {
  const groups = {
    store: group("store 2", {}, 2),
    api: group("api 2", { path: "/api" }),
    db: db(2),
  };
  configure(groups, { tags: { rack: "a7" } });
  await docker(["rm", "--force", member("seed")]);
  const api = await servedDuring(`${url}api/`, enough, () =>
    servedDuring(`${url}blog/`, 51, start, 100),
  );
  const blog = api.done;
  expect([api.failures, blog.failures]).toEqual([{}, {}]);
  expect([...api.times.keys()]).toEqual(["shop 1", "api 2"]);
  expect(api.times.get("shop 1")!.lastSent).toBeLessThan(api.times.get("api 2")!.first);
  expect([...blog.times.keys()]).toEqual(["blog 1", "moved"]);
  const running = containersWith(stack, { role: "app" }, "--format", '{{.Label "serf.member"}}');
  expect(await running).toEqual(["api-1", "blog-1", "db-1", "store-1", "store-2"].map(member));
});

test("data in a volume that the image declares is preserved", async () => {
  const [id = ""] = await containersWith(stack, { role: "app", group: "db" });
  expect(await docker(["exec", id, "cat", "/data/runs"])).toBe("db 1\ndb 2\n");
});
