import * as pulumi from "@pulumi/pulumi";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { deploy } from "./support/program.ts";
import { labelList } from "../../lib/naming/labels.ts";
import { ownershipType } from "../../lib/naming/resourceTypes.ts";
import { projectId } from "../../lib/pulumi/projectFiles.ts";
import { labels } from "./support/cluster.ts";
import { type Declared, stateOf, types } from "./support/mocks.ts";
import { temporaryFolder } from "./support/temporaryFolder.ts";

const commandLine = vi.hoisted((): { configFile?: string } => ({}));

vi.mock(import("../../components/runtime/pulumiInternals.ts"), async (original) => ({
  ...(await original()),
  pulumiCommand: () => ({
    operation: undefined,
    planFile: undefined,
    replaced: [],
    ...commandLine,
  }),
}));

afterEach(() => {
  delete commandLine.configFile;
  vi.restoreAllMocks();
});

test.each([
  ["containers", {}],
  [
    "services",
    {
      swarm: "services",
      registry: "registry.example:5000/serf",
      rpcPort: "auto",
      gossipPort: "auto",
    },
  ],
])("a stack of %s records its project", async (_, config) => {
  const component = pulumi.ComponentResource.prototype as unknown as {
    registerOutputs: () => void;
  };
  const spy = vi.spyOn(component, "registerOutputs");
  await deploy({ config });
  expect(spy).toHaveBeenCalledWith({ projectId: projectId() });
});

test.each([true, false])(
  "another project's state is refused before any resource (preview: %s)",
  async (preview) => {
    const state = stateOf([
      [ownershipType, "lease", { projectId: "another" }],
      [types.network, "network", { labels: labelList(labels) }],
    ]);
    const declared: Declared[] = [];
    await expect(deploy({ state, preview }, declared)).rejects.toThrow(
      "Another project has deployed stack test",
    );
    expect(declared).toEqual([]);
  },
);

test("a mistake in the configuration file that Pulumi uses is reported once, with the file's name", async () => {
  const configFile = join(temporaryFolder(), "other.yaml");
  commandLine.configFile = configFile;
  const web = "{ count: 1, app: { image: web, command: [serve, 010], environment: { A: 1.10 } } }";
  writeFileSync(configFile, `config: { tags: { a: 007 }, groups: { web: ${web} } }`);
  const app = { image: "web", command: ["serve", 8], environment: { A: 1.1 } };
  const config = { tags: '{"a":7}', groups: JSON.stringify({ web: { count: 1, app } }), join: "x" };
  const message = await deploy({ config }).catch(String);
  expect(
    [...(message as string).matchAll(/^ {2}- (.*?) (has|must|is) /gm)].map(
      ([, subject]) => subject,
    ),
  ).toEqual([
    ...["tags.a", "groups.web.app.command", "groups.web.app.environment.A"].map(
      (key) => `in ${configFile}, ${key}`,
    ),
    "join",
  ]);
});
