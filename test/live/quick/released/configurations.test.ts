// What a release accepted stays accepted, unless it loses data, leaks a secret or gives a wrong result.
import { expect, test } from "vitest";
import { projectWith } from "../../support/stack.ts";

const stack = "e2e-released-config";
const project = projectWith({ [stack]: {} }, { isUp: false });

const stackFile = `config:
  serf:maxUnavailable: 1
  serf:groups:
    exporter:
      count: 1
      app:
        build: examples/web
        hostFolders: { /host: "/:ro", /project: ${project.dir} }
`;

const ownCommand = `new local.Command("own", {
  create: "echo $CONTAINER",
  environment: { CONTAINER: seed.containers[0].resource.id },
});`;

test("what 0.3.0 accepted passes a preview with the policies, with a warning for each risk", async () => {
  project.write(`Pulumi.${stack}.yaml`, stackFile);
  // As 0.3.0 required too.
  project.write(
    `policy/config/${stack}.json`,
    JSON.stringify({ protected: "disabled", "no-host-folders": "disabled" }),
  );
  const program = project
    .read("index.ts")
    .replace("plan.settings.joiners", "5")
    .replace("return ", () => `${ownCommand}\nreturn `);
  project.write("index.ts", `import { local } from "@pulumi/command";\n${program}`);

  const { code, output } = await project.run("preview", "--stack", stack, "--offline");
  expect(code, output).toBe(0);
  for (const warning of [
    "hostFolders reads /, in which",
    `hostFolders reads ${project.dir}, in which`,
    "environment.CONTAINER is not known before the change and may hold a secret",
  ]) {
    expect.soft(output.replaceAll(/\s+/g, " ")).toContain(warning);
  }
});
