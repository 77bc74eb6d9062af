import { cpSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { type CommandError, run } from "../../../../lib/system/run.ts";
import { offlineVariable } from "../../../../lib/cluster/preflight/offline.ts";
import { factsVariable, parseFacts } from "../../../../lib/review/facts.ts";
import { parsePreview, type Preview, withFacts } from "../../../../lib/review/preview.ts";
import { pulumiTools } from "../../../../cli/setup/toolchain.ts";
import { Project } from "../../support/project.ts";
import { removeHandlerMount, removeMemberImage } from "../../support/released.ts";
import { passphrase, readRecorded } from "./recorded.ts";
import { writeUserFiles } from "./stacks.ts";
import { isMap } from "../../../../lib/system/json.ts";

const stacksFolder = ".serf/state/.pulumi/stacks/serf";

/** A clone with recorded stacks, which it previews without an engine. */
export class Offline {
  readonly project = new Project();
  readonly #env: Promise<NodeJS.ProcessEnv>;

  /** @param image whose `docker` folder the clone has. An image's tag is derived from that folder. */
  constructor(image: "first release" | "current" = "first release") {
    if (image === "first release") {
      removeMemberImage(this.project);
      cpSync(join(import.meta.dirname, "docker"), this.project.path("docker"), { recursive: true });
      removeHandlerMount(this.project);
    }
    writeUserFiles(this.project);
    mkdirSync(this.project.path(stacksFolder), { recursive: true });
    const backend = pathToFileURL(this.project.path(".serf", "state")).href;
    this.#env = pulumiTools().then(({ env }) => ({
      ...env,
      ...this.project.compileCache,
      PULUMI_BACKEND_URL: backend,
      PULUMI_CONFIG_PASSPHRASE: passphrase,
      [offlineVariable]: "true",
      DOCKER_HOST: "",
      DOCKER_CONTEXT: "",
      DOCKER_CONFIG: "/nonexistent",
    }));
  }

  /**
   * Previews a recorded stack as a review does, with the facts that the program records.
   *
   * @param changes to its configuration.
   */
  async preview(stack: string, changes: object = {}): Promise<Preview> {
    const { config, deployment } = readRecorded(stack);
    const checkpoint = { stack: `organization/serf/${stack}`, latest: deployment };
    this.project.write(`${stacksFolder}/${stack}.json`, JSON.stringify({ version: 3, checkpoint }));
    // The upgrade guide's step for an event that no member handles.
    const guests = stack === "released-groups" && { guests: ["monitor"] };
    const values = Object.entries({ ...withAdvertisedPorts(config), ...guests, ...changes });
    const keys = values.map(([key, value]) => [`serf:${key}`, value] as const);
    // JSON is YAML.
    this.project.write(
      `Pulumi.${stack}.yaml`,
      JSON.stringify({ config: Object.fromEntries(keys) }),
    );
    const flags = ["--json", "--show-sames", "--non-interactive", "--cwd", this.project.dir];
    const factsName = `.serf/${stack}-facts.json`;
    this.project.write(factsName, "");
    const facts = this.project.path(factsName);
    const options = { env: { ...(await this.#env), [factsVariable]: facts }, timeout: 240_000 };
    const printed = await run("pulumi", ["preview", ...flags, "--stack", stack], options).catch(
      (error: unknown) => (error as CommandError).stdout,
    );
    const preview = parsePreview(printed);
    if (preview === undefined) throw new Error(`The preview of ${stack} printed: ${printed}`);
    return withFacts(preview, parseFacts(readFileSync(facts, "utf8")));
  }
}

/** The upgrade guide's step that keeps the ports of advertised workloads open. */
function withAdvertisedPorts(config: object): object {
  if (!("advertise" in config)) return config;
  const advertising = (key: string, value: unknown) =>
    key === "workload" && isMap(value) && "port" in value
      ? { ...value, advertisePort: true }
      : value;
  return JSON.parse(JSON.stringify(config), advertising) as object;
}
