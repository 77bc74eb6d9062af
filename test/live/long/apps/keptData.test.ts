import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { remainsOf, containersWith } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

// An app's data outlives the app, its stack and the state. The tests run in order.

const stack = "e2e-app-data";
const volume = `serf-${stack}-db-1-data`;
const note = `Stack ${stack} keeps data in the volume ${volume}, for apps that start again. \`docker volume rm ${volume}\` deletes`;
const app = { build: "./examples/web", stopTimeout: 1, user: "0", volumes: { data: "/data" } };

const settings = (groups: object) => ({ hostAgent: false, joiners: 0, groups });
const project = projectWith({ [stack]: settings({ db: { count: 1, app } }) });
const configure = (groups: object) => project.configure(stack, settings(groups));

async function inApp(command: string): Promise<string> {
  const [id = ""] = await containersWith(stack, { role: "app" });
  return await docker(["exec", id, "sh", "-c", command]);
}

beforeAll(() => inApp("echo first >/data/rows"));

test("data is kept when its app is removed or renamed, and the app finds it again", async () => {
  configure({ db: { count: 0, app } });
  await project.succeed("start", "--stack", stack);
  expect(await project.succeed("stacks")).toContain(note);
  configure({ store: { count: 1, app } });
  await project.succeed("start", "--stack", stack);
  expect(await inApp("ls /data")).toBe("");
  configure({ db: { count: 1, app } });
  await project.succeed("start", "--stack", stack);
  expect(await inApp("cat /data/rows")).toBe("first\n");
  // The list of stacks shows the same.
  await docker(["volume", "rm", `serf-${stack}-store-1-data`]);
  await project.succeed("start", "--stack", stack);
  await project.expectNoChange(stack);
});

test("`npm stop` keeps it, and every command says so instead of removing it", async () => {
  expect(await project.succeed("stop", "--stack", stack)).toContain(note);
  expect(await remainsOf(stack)).toEqual([`volume ${volume}`]);
  expect(await project.succeed("stop", "--yes", "--stack", stack)).toContain(note);
  expect(await project.succeed("stacks")).toContain(note);
  expect((await project.run("drift", "--stack", stack)).output).toContain(note);
  expect(await remainsOf(stack)).toEqual([`volume ${volume}`]);
});

test("the stack's next state reuses it, and still tracks it after a refresh", async () => {
  await project.succeed("start", "--stack", stack);
  expect(await inApp("cat /data/rows; echo second >>/data/rows")).toBe("first\n");
  // Pulumi then reads the volume's labels, which name the earlier state.
  await project.succeed("pulumi", "refresh", "--yes", "--stack", stack);
  await project.expectNoChange(stack);
  await project.succeed("drift", "--stack", stack);
  await project.succeed("stop", "--stack", stack);
  await project.succeed("start", "--stack", stack);
  expect(await inApp("cat /data/rows")).toBe("first\nsecond\n");
});

test("`--volumes` removes it, with the stack or afterwards", async () => {
  await project.succeed("stop", "--volumes", "--stack", stack);
  expect(await remainsOf(stack)).toEqual([]);
  await project.succeed("start", "--stack", stack);
  await project.succeed("stop", "--stack", stack);
  expect(await project.refuse("stop", "--volumes", "--stack", stack)).toContain(
    `\`npm stop -- --stack ${stack} --yes --volumes\` removes all of it.`,
  );
  await project.succeed("stop", "--volumes", "--yes", "--stack", stack);
  expect(await remainsOf(stack)).toEqual([]);
});
