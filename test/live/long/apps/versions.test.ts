import { cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { pause } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { remainsOf } from "../../support/inspect.ts";
import { projectWith, temporaryFolder } from "../../support/stack.ts";

// Releases and rollbacks of a site that is built from a folder next to the project. The tests run in order.

const stack = "e2e-versions";
const port = 18_170;
const volume = `serf-${stack}-web-0-uploads`;

const dockerfile = `
ARG RUNTIME_IMAGE=busybox:1.37
FROM \${RUNTIME_IMAGE} AS site
USER 0
RUN mkdir -p /www/assets && head -c 8 /dev/urandom | od -An -tx1 > /www/layer
ARG GREETING
COPY site /www/
RUN echo "$GREETING $(cat /www/version)" > /www/index.html && echo own > /www/assets/same
ENTRYPOINT ["busybox", "httpd", "-f", "-p", "8000", "-h", "/www"]
FROM site
RUN false
`;

const place = temporaryFolder();
const folder = join(place, "web");
const conf = join(place, "site.conf");
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });

function configure(context: string, files = conf): void {
  const build = { context, dockerfile: "site.docker", target: "site", args: { GREETING: "hello" } };
  const app = {
    build,
    port: 8000,
    check: "/",
    stopTimeout: 1,
    assets: "/www/assets",
    files: { "/www/site.conf": files },
    sharedVolumes: { uploads: "/www/uploads" },
  };
  const groups = { web: { count: 1, app } };
  project.configure(stack, { hostAgent: false, joiners: 0, groups, balancer: { port } });
}

/** Writes a version, which has an asset of its own. */
function write(version: number): void {
  rmSync(join(folder, "site"), { recursive: true, force: true });
  mkdirSync(join(folder, "site", "assets"), { recursive: true });
  writeFileSync(join(folder, "site", "version"), String(version));
  writeFileSync(join(folder, "site", "assets", `app-${version}.js`), String(version));
}

const ask = async (path: string) => {
  const answer = await fetch(`http://127.0.0.1:${port}${path}`);
  return answer.ok ? (await answer.text()).trim() : answer.status;
};

/** Runs a command under load, and returns the request failures. */
async function whileAsked(work: Promise<unknown>): Promise<unknown[]> {
  const failures: unknown[] = [];
  const end = new AbortController();
  const asking = (async () => {
    while (!end.signal.aborted) {
      const answer = await ask("/").catch((error: unknown) => error);
      if (typeof answer !== "string") failures.push(answer);
      await pause(20);
    }
  })();
  await work.finally(() => end.abort());
  await asking;
  return failures;
}

const start = () => project.succeed("start", "--stack", stack);

async function images(): Promise<number> {
  const names = await docker(["image", "ls", `serf-${stack}`, "--format", "{{.Tag}}"]);
  return names.split("\n").filter((name) => name.startsWith("web-")).length;
}

beforeAll(async () => {
  mkdirSync(folder);
  writeFileSync(join(folder, "site.docker"), dockerfile);
  writeFileSync(conf, "first");
  write(1);
  configure(folder);
  await start();
});

test("a build uses the configured stage, Dockerfile and arguments, and reuses its layers", async () => {
  expect(await ask("/")).toBe("hello 1");
  const layer = await ask("/layer");
  write(2);
  expect(await whileAsked(start())).toEqual([]);
  expect(await ask("/")).toBe("hello 2");
  expect(await ask("/layer")).toBe(layer);
});

test("a browser with the old page gets its assets, and each version its own", async () => {
  expect(await ask("/assets/app-1.js")).toBe("1");
  expect(await ask("/assets/app-2.js")).toBe("2");
  expect(await ask("/assets/same")).toBe("own");
});

test("a changed file is released like a version, and the old instance keeps running until then", async () => {
  expect(await ask("/site.conf")).toBe("first");
  const app = ["ps", "--quiet", "--filter", `volume=${volume}`];
  const [container = ""] = (await docker(app)).split("\n");
  await docker(["exec", container, "sh", "-c", "echo cat > /www/uploads/cat"]);
  writeFileSync(conf, "second");
  expect(await whileAsked(start())).toEqual([]);
  expect(await ask("/site.conf")).toBe("second");
  expect(await ask("/uploads/cat")).toBe("cat");
  expect(await ask("/assets/app-1.js")).toBe("1");
});

test("`npm run rollback` says what it does, and restores the previous version with zero downtime", async () => {
  // Not released: a rollback must not build it.
  write(3);
  // The last release has changed only a file, which a rollback would not undo.
  expect(await project.refuse("rollback", "web", "--stack", stack)).toMatch(
    /The settings of web have changed.*add --older/,
  );
  expect(await ask("/")).toBe("hello 2");
  const back = project.succeed("rollback", "web", "--older", "--stack", stack);
  expect(await whileAsked(back)).toEqual([]);
  expect(await back).toMatch(/^APP +NOW +PREVIOUS\nweb +serf-\S+ +serf-\S+$/m);
  expect(await back).toContain("The configuration still names the newer version");
  expect(await ask("/")).toBe("hello 1");
  // Settings are kept, and browsers may still have the page of the version that was rolled back.
  expect(await ask("/site.conf")).toBe("second");
  expect(await ask("/assets/app-2.js")).toBe("2");
  await project.succeed("rollback", "web", "--stack", stack);
  expect(await ask("/")).toBe("hello 2");
  expect(await whileAsked(start())).toEqual([]);
  expect(await ask("/")).toBe("hello 3");
});

test("a colleague's clone, with the folders at a different path, changes nothing", async () => {
  const elsewhere = join(place, "colleague");
  cpSync(folder, join(elsewhere, "web"), { recursive: true });
  cpSync(conf, join(elsewhere, "site.conf"));
  configure(join(elsewhere, "web"), join(elsewhere, "site.conf"));
  await project.expectNoChange(stack);
  configure(folder);
});

test("only the images of two previous versions are kept, and none after the stack is removed", async () => {
  write(4);
  await start();
  expect(await images()).toBe(3);
  await project.succeed("stop", "--stack", stack);
  expect(await remainsOf(stack)).toEqual([`volume ${volume}`]);
});
