import { readFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { toolchain } from "../../../../cli/setup/toolchain.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { run } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { codeBlocksIn } from "../../../unit/support/documents.ts";
import { runIn } from "../../support/installedProgram.ts";
import { remainsOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { debian, provideDebian } from "../workloads/debian.ts";

// The first site of docs/sites/first-site.md, followed literally, but with another stack name, port and base image.

const stack = "e2e-first-site";
const port = 18_830;
const nginx = "serf-e2e-first-site-nginx:1";

const project = projectWith({ [stack]: {} }, { isUp: false });

/** Where the document says to save a block of each language. */
const fileOf: Readonly<Record<string, string>> = {
  dockerfile: `${stack}/Dockerfile`,
  yaml: `Pulumi.${stack}.yaml`,
};

// Debian's nginx with the official image's folder and command, since the tests need no registry.
beforeAll(async () => {
  await provideDebian();
  const input = `FROM ${debian}
RUN sed -i s,/var/www/html,/usr/share/nginx/html, /etc/nginx/sites-available/default
CMD ["nginx", "-g", "daemon off;"]`;
  await run("docker", ["build", "--tag", nginx, "-"], { input, timeout: 120_000 });
});

// Plain Pulumi does not build the balancer's fallback image.
beforeAll(async () => {
  await toolchain(clientEngine(), { haproxy: true });
});

afterAll(() => docker(["rmi", nginx]));

test("the commands work, and print what the document shows", async () => {
  const text = readFileSync("docs/sites/first-site.md", "utf8")
    .replaceAll("hello", stack)
    .replaceAll("8080", String(port))
    .replace(/FROM nginx:[\d.]+/, `FROM ${nginx}`);
  const env = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !name.startsWith("PULUMI_")),
  );
  const blocks = codeBlocksIn(text);
  expect(blocks.filter(({ language }) => language === "text").length).toBeGreaterThan(4);

  // Each block gets a new shell, which has to be set up like the reader's.
  const [setup] = /eval .*/.exec(text)!;
  let printed = "";
  for (const { text: block, language } of blocks) {
    if (language === undefined) {
      printed = await runIn(project.dir, ["sh", "-euc", `${setup}\n${block}`], {
        env,
        timeout: 600_000,
      });
    } else if (language === "text") {
      expect(printed.split("\n"), printed).toEqual(expect.arrayContaining(block.split("\n")));
    } else {
      expect(text).toContain(`Save this as \`${fileOf[language]!}\``);
      project.write(fileOf[language]!, `${block}\n`);
    }
  }
  expect(await remainsOf(stack)).toEqual([]);
});
