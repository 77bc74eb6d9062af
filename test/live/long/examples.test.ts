import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { packedPackage, programFor, repositoryIn } from "../support/installedProgram.ts";
import { silentServer } from "../support/silentServer.ts";
import { projectWith, temporaryFolder } from "../support/stack.ts";

// Examples and the template, as programs created by `pulumi new`.

const folder = temporaryFolder();
const programs = [
  programFor("example-site"),
  programFor("example-engines"),
  programFor("packaged-template", 600_000),
] as const;

test("a site with its own image is served, and a new version is released", async () => {
  const [program] = programs;
  await program.make("site", await packedPackage());
  const dockerfile = readFileSync(join(program.folder, "site/Dockerfile"), "utf8");
  // A machine without an image registry uses a fallback image.
  const base = await program.run("sh", "-c", 'echo "${SERF_RUNTIME_IMAGE:-busybox:1.37}"');
  program.write("site/Dockerfile", dockerfile.replace("busybox:1.37", base.trim()));
  // The user's own site may have the port of the example.
  const index = readFileSync(join(program.folder, "index.ts"), "utf8");
  program.write("index.ts", index.replace("port: 8080", "port: 18089"));
  await program.pulumi("up", "--yes", "--skip-preview");
  const { url } = (await program.outputs()) as { url: string };
  expect(url).toContain(":18089");
  expect(await (await fetch(url)).text()).toContain("Each member of the group");

  program.write("site/index.html", "Second version");
  await program.pulumi("config", "set", "version", "2");
  await program.pulumi("up", "--yes", "--skip-preview");
  expect(await (await fetch(url)).text()).toBe("Second version");

  // A saved plan does not know an image that the `up` is going to build.
  program.write(
    "index.ts",
    readFileSync(join(program.folder, "index.ts"), "utf8").replace(
      "image.name",
      "image.imageId.apply(() => image.name)",
    ),
  );
  program.write("site/index.html", "Third version");
  await program.pulumi("config", "set", "version", "3");
  await program.pulumi("preview", "--save-plan", "plan.json");
  await program.pulumi("up", "--yes", "--skip-preview", "--plan", "plan.json");
  expect(await (await fetch(url)).text()).toBe("Third version");
  await program.takeDown();
});

test("two clusters run on the engines that the configuration names", async () => {
  const [, program] = programs;
  await program.make("engines", await packedPackage());
  const host = process.env["DOCKER_HOST"] ?? "unix:///var/run/docker.sock";
  for (const name of ["east", "west"]) await program.pulumi("config", "set", name, host);
  await program.pulumi("up", "--yes", "--skip-preview");
  const { members } = (await program.outputs()) as { members: Record<string, unknown[]> };
  expect([members["east"]?.length, members["west"]?.length]).toEqual([3, 3]);
  await program.takeDown();
});

test("a program from the template has a cluster, with the package from a git repository", async () => {
  const [, , program] = programs;
  await program.prepare();
  const options = ["--yes", "--force", "--generate-only", "--name=packaged-template"];
  await program.pulumi("new", resolve("template"), ...options);
  program.write(".npmrc", "allow-git=root\n");
  // npm takes minutes to download the package's build dependencies.
  await program.npm("install", await repositoryIn(join(folder, "repository")));
  await program.pulumi("stack", "init", "test");
  await program.pulumi("up", "--yes", "--skip-preview");

  const table = await program.run("npx", "serf-cluster", "members");
  expect(table.match(/alive/g)).toHaveLength(4);
  await program.takeDown();
});

const project = projectWith({});
const silent = silentServer();

test("--offline connects to none of the engines that a stack lists", async () => {
  const host = `tcp://127.0.0.1:${silent.port}`;
  const config = {
    "serf:registry": "registry.example/serf",
    "serf:engines": [{ name: "a", host }],
  };
  project.write("Pulumi.listed.yaml", JSON.stringify({ config }));
  await project.succeed("preview", "--offline", "--stack", "listed");
  expect(silent.connectionTimes).toEqual([]);
});
