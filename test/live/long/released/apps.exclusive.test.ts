import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { servedDuring } from "../../support/load.ts";
import { atOnce, PlainPulumi } from "../../support/plainPulumi.ts";
import { containersOf, containersWith } from "../../support/inspect.ts";
import {
  checkOutReleased,
  installReleasedTools,
  installTimeout,
  releasedWithApps,
  update,
} from "../../support/released.ts";
import { projectWith } from "../../support/stack.ts";

// Two apps and a database deployed by the released version keep running with the current version. The tests run in
// order.

const stack = "e2e-released-apps";
const port = 18_135;
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });

function configure(greeting: string): void {
  const web = { build: "./examples/web", port: 8000, check: "/", stopTimeout: 5 };
  const environment = { GREETING: greeting };
  // Its image declares a volume below the configured one, which the released version left anonymous.
  const data = { build: "./db", stopTimeout: 1, volumes: { data: "/data" }, environment };
  project.configure(stack, {
    hostAgent: false,
    joiners: 0,
    groups: {
      web: { count: 2, app: { ...web, environment } },
      blog: { count: 1, app: { ...web, path: "/blog" } },
      db: { count: 1, app: data },
    },
    balancer: { port },
  });
}

function writeDatabase(): void {
  const entry = 'ENTRYPOINT ["sh", "-c", "exec sleep 1000000"]';
  project.writeImage("db", ["USER 0", "VOLUME /data/rows", entry]);
}

async function inDatabase(command: string): Promise<string> {
  const [id = ""] = await containersWith(stack, { member: `serf-${stack}-db-1` });
  return await docker(["exec", id, "sh", "-c", command]);
}

/** Brings the stack up under load, expects no failed requests, and returns the responses. */
async function startUnderLoad(): Promise<string[]> {
  const start = () => project.succeed("start", "--stack", stack);
  const { failures, times } = await servedDuring(`http://127.0.0.1:${port}/`, 10_000, start);
  expect(failures).toEqual({});
  return [...times.keys()].sort();
}

async function startAsReleased(): Promise<void> {
  await checkOutReleased(project, releasedWithApps);
  writeDatabase();
  configure("Hello");
  await project.succeed("start", "--stack", stack);
  await inDatabase("echo first > /data/rows/table");
  await update(project, releasedWithApps);
  writeDatabase();
}

beforeAll(() => installReleasedTools(releasedWithApps), installTimeout);

beforeAll(startAsReleased);

test("an `up` replaces only the balancer, and the site is back within seconds", async () => {
  const before = await containersOf(stack);
  const start = () => project.succeed("start", "--stack", stack);
  const { longestGap } = await servedDuring(`http://127.0.0.1:${port}/`, 10_000, start);
  expect(longestGap).toBeLessThan(10_000);
  const after = await containersOf(stack);
  const balancer = `serf-${stack}-balancer-1`;
  expect(after).toEqual({ ...before, [balancer]: after[balancer] });
  expect(after[balancer]).not.toBe(before[balancer]);
  expect(await startUnderLoad()).toEqual(["Hello from web-1", "Hello from web-2"]);
});

test("a stop also keeps the rows, which are in an anonymous volume", async () => {
  await project.succeed("stop", "--yes", "--stack", stack);
  await project.succeed("start", "--stack", stack);
  expect(await inDatabase("cat /data/rows/table")).toBe("first\n");
});

test("a change keeps the rows", async () => {
  configure("Hi");
  const answers = ["Hello from web-1", "Hello from web-2", "Hi from web-1", "Hi from web-2"];
  expect(await startUnderLoad()).toEqual(answers);
  expect(await inDatabase("cat /data/rows/table")).toBe("first\n");
  const preview = await project.succeed("preview", "--stack", stack);
  expect(preview).toMatch(/Resources:\s+\d+ unchanged/);
});

test.each([false, true])(
  "plain `pulumi destroy` keeps the rows too; after an `up`: %s",
  async (isUpdated) => {
    await project.succeed("stop", "--yes", "--volumes", "--stack", stack);
    await startAsReleased();
    const pulumi = new PlainPulumi(project, stack);
    await pulumi.select();
    if (isUpdated) await pulumi.succeed("up", ...atOnce);
    await pulumi.succeed("destroy", ...atOnce);
    await pulumi.succeed("up", ...atOnce);
    expect(await inDatabase("cat /data/rows/table")).toBe("first\n");
  },
);
