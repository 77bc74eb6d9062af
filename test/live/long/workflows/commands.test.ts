import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { remainsOf } from "../../support/inspect.ts";
import { configText, removeRemains } from "../../support/project.ts";
import { projectWith } from "../../support/stack.ts";

// The commands of the workflows for pull requests, as they are typed in a clone.

const project = projectWith({}, { timeout: 580_000 });
const server = 'CMD ["busybox", "httpd", "-f", "-p", "8000", "-h", "/www"]';
const steps = [
  "LABEL e2e-review-commands=1",
  "RUN mkdir /www && printf page >/www/index.html",
  server,
];
project.writeImage("web", steps);

/** A registry that wants a login for the image `private`, and has no other. */
async function startRegistry(): Promise<string> {
  const registry = createServer(({ url = "" }, response) => {
    const [status, code, message] = url.includes("private")
      ? [403, "DENIED", "denied"]
      : [404, "MANIFEST_UNKNOWN", "manifest unknown"];
    response.writeHead(url === "/v2/" ? 200 : status, { "Content-Type": "application/json" });
    response.end(JSON.stringify({ errors: [{ code, message }] }));
  });
  await once(registry.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void registry.close());
  return `127.0.0.1:${(registry.address() as AddressInfo).port}`;
}

test("the build check fails for what `up` would refuse, and leaves no image", async () => {
  mkdirSync(project.path("handlers"));
  writeFileSync(project.path("handlers/notify"), "#!/usr/bin/nosuchshell\n", { mode: 0o755 });
  const groups = {
    good: { count: 1, app: { build: "web" } },
    command: { count: 1, app: { build: "web", command: ["nosuchprogram"] } },
    handler: { count: 1, handlers: { notify: "member-join" } },
    tag: { count: 1, app: { image: `${await startRegistry()}/public:mistyped` } },
  };
  project.write("Pulumi.dev.yaml", configText({ groups, handlerFolder: "handlers" }));
  const { code, output } = await project.run("preview", "--build");
  expect(output).toMatch(/nosuchprogram.*nosuchshell.*fails for command, handler, tag\.$/ms);
  expect(code).toBe(1);
  expect(
    await docker(["images", "--quiet", "--filter=label=e2e-review-commands", "serf-check-*"]),
  ).toBe("");
});

test("the build check needs no secret, and says what it has not checked", async () => {
  project.writeImage("private", [`FROM ${await startRegistry()}/private:1`]);
  const groups = {
    good: {
      count: 1,
      on: { disk: "ssd" },
      app: { build: "web", port: 8000, network: "own", secrets: ["token"] },
    },
    base: { count: 1, app: { build: "private" } },
    token: { count: 1, app: { build: { context: "web", secrets: ["token"] } } },
  };
  const secret = { secure: "v1:unreadable" };
  project.write(
    "Pulumi.dev.yaml",
    configText({ groups, dockerHost: secret, secrets: { token: secret } }),
  );
  await project.succeed("preview", "--build", "--markdown", "build.md");
  expect(project.read("build.md")).toContain("**Images not checked: base, token.**");
});

test("a review stack publishes free ports, keeps them, and is removed by `stop`", async () => {
  const stack = "e2e-review-copy";
  onTestFinished(() => removeRemains(stack));
  const groups = {
    web: {
      count: 1,
      app: { build: "web", init: true, port: 8000, host: "shop.example", ports: ["81:8000"] },
    },
  };
  project.write(
    "Pulumi.dev.yaml",
    configText({ groups, balancer: { port: 80 }, protect: true, hostAgent: false }),
  );
  const output = await project.succeed("review", "--stack", stack);
  const ports = output.match(/(?<=is published on )\d+/g)!;
  const pages = ports.map(async (port) => await (await fetch(`http://127.0.0.1:${port}`)).text());
  expect(await Promise.all(pages)).toEqual(["page", "page"]);
  await project.succeed("pulumi", "preview", "--expect-no-changes", "--stack", stack);
  expect(await project.succeed("review", "--stack", stack)).toContain(`127.0.0.1:${ports[0]}`);
  await project.succeed("stop", "--stack", stack, "--volumes");
  expect(await remainsOf(stack)).toEqual([]);
});

test("a review stack is refused if Pulumi.yaml would protect it", async () => {
  project.write(
    "Pulumi.yaml",
    project.read("Pulumi.yaml").replace(/(\n {2}protect:\n.*\n +default:).*/, "$1 true"),
  );
  const { output } = await project.run("review", "--stack", "e2e-review-copy");
  expect(output).toContain("Pulumi.yaml sets protect for all stacks");
});
