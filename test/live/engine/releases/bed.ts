/**
 * Releases on real containers, without Pulumi. The program's harness says what a configuration declares. The bed creates
 * those containers, and runs the declared helper scripts, among them the release.
 *
 * The program plans every time as for a new stack, except that members keep their addresses. So what depends on the
 * state, on an image's content or on Pulumi's order is tested in test/live/long/apps.
 */
import { randomBytes } from "node:crypto";
import { afterAll, beforeAll, vi } from "vitest";
import { toolchain } from "../../../../cli/setup/toolchain.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { buildImage, type ImageBuild } from "../../../../lib/docker/images/build.ts";
import { createVolume, removeIfExists, stopContainer } from "../../../../lib/docker/requests.ts";
import { CommandError, runWithErrorOutput } from "../../../../lib/system/run.ts";
import { appLabel, labelsIn } from "../../../../lib/naming/labels.ts";
import { proxyImage } from "../../../../lib/naming/names.ts";
import { newKey } from "../../../../lib/serf/keyring.ts";
import { FakeEngine } from "../../../unit/support/fakeEngine.ts";
import { type Declared, imageId, ofType, stateOf, types } from "../../../unit/support/mocks.ts";
import { deploy } from "../../../unit/support/program.ts";
import { RunningApps, scriptedGroup } from "../../long/apps/scripted.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { removeRemains } from "../../support/project.ts";
import { createContainer, type Inputs } from "../containers.ts";

/** A group whose app runs a script in the base image, which needs no build. */
export function group(script: string, app: object = {}, count = 1) {
  return scriptedGroup(script, { build: undefined, ...app }, count);
}

type Groups = Readonly<Record<string, { readonly count: number; readonly app: object }>>;

/** The helper scripts that a release needs, and the release itself. */
const scripts = /\/(imageBuild|configurations|converge|release)\.ts/;

export class ReleaseBed extends RunningApps {
  /** The address of the balancer, for a configuration with {@link balancer}. */
  readonly url: string;
  readonly balancer: { readonly port: number };
  readonly #settings: object;
  #variables: NodeJS.ProcessEnv = {};
  #image = "";
  /** The inputs with which each resource was last created, by type and name. */
  readonly #created = new Map<string, string>();
  /** The latest container of each resource, by the resource's name. */
  readonly #containers = new Map<string, { readonly id: string; readonly inputs: Inputs }>();
  /** The containers that are removed when a release has succeeded. */
  readonly #replaced: string[] = [];
  /** What each helper script has last printed, by the name of its resource. */
  readonly #printed = new Map<string, string>();

  /**
   * @param subnet the first three bytes of a /24.
   * @param port the balancer's port. The seed has the next one.
   */
  constructor(stack: string, subnet: string, port: number) {
    super(stack);
    this.url = `http://127.0.0.1:${port}/`;
    this.balancer = { port };
    const addresses = { subnet: `${subnet}.0/24`, gossipPort: port + 1 };
    this.#settings = { ...addresses, hostAgent: false, joiners: 0, gossipKey: newKey() };
    beforeAll(async () => {
      this.#variables = (await toolchain(clientEngine(), { haproxy: true })).env;
      this.#image = await busyboxImage();
      await removeRemains(stack);
    });
    afterAll(() => removeRemains(stack));
  }

  /**
   * Releases a configuration, and returns the notes of the release.
   *
   * @param others the stack's other settings.
   * @throws CommandError if a helper script fails.
   */
  async release(groups: Groups, others: object = {}): Promise<string> {
    const declared = await this.#declare(groups, others);
    let notes = "";
    // The program has declared each resource after those that it depends on.
    for (const resource of declared) {
      const key = `${resource.type} ${resource.name}`;
      const inputs = this.#withRealValues(resource, declared);
      if (this.#created.get(key) === inputs) continue;
      this.#created.delete(key);
      notes += await this.#create({ ...resource, inputs: JSON.parse(inputs) as never });
      this.#created.set(key, inputs);
    }
    await this.#removeUndeclared(declared);
    return notes;
  }

  /** As {@link release}, for one that must fail. Returns its notes and its error. */
  async refuse(groups: Groups, others: object = {}): Promise<string> {
    try {
      await this.release(groups, others);
    } catch (error) {
      if (error instanceof CommandError) return error.stderr + error.stdout;
      throw error;
    }
    throw new Error("The release has succeeded.");
  }

  /** The balancer's response. */
  async page(path = ""): Promise<string> {
    return (await (await fetch(this.url + path)).text()).trim();
  }

  async #declare(groups: Groups, others: object): Promise<Declared[]> {
    for (const [name, value] of Object.entries(this.#variables)) {
      if (name.startsWith("SERF_")) vi.stubEnv(name, value);
    }
    vi.stubEnv("PULUMI_CONFIG_SECRET_KEYS", '["serf:gossipKey", "serf:secrets"]');
    const withImages = Object.entries(groups).map(([name, { count, app }]) => {
      const hasBuild = "build" in app && app.build !== undefined;
      return [name, { count, app: hasBuild ? app : { ...app, image: this.#image } }] as const;
    });
    const settings: Readonly<Record<string, unknown>> = {
      ...this.#settings,
      groups: Object.fromEntries(withImages),
      ...others,
    };
    const config = Object.entries(settings).map(
      ([key, value]) => [key, typeof value === "string" ? value : JSON.stringify(value)] as const,
    );
    const addresses = [...this.#containers].map(
      ([resource, { inputs }]) =>
        [
          types.container,
          resource,
          { name: inputs.name, networksAdvanced: inputs.networksAdvanced },
        ] as const,
    );
    const state = stateOf(addresses);
    const engine = new FakeEngine();
    engine.addImage(imageId, { config: { Cmd: ["/bin/sh"] }, files: { "/bin/sh": "" } });
    const deployment = { stack: this.stack, config: Object.fromEntries(config), state };
    return (await deploy({ ...deployment, engines: [engine] })).declared;
  }

  /** A resource's inputs as JSON, with plain secrets, and without the IDs that Pulumi's mocks have made up. */
  #withRealValues({ inputs }: Declared, declared: readonly Declared[]): string {
    const image = () =>
      labelsIn(inputs["labels"]).get(appLabel) ??
      ofType(declared, types.image)[`${proxyImage}-image`]!.inputs["name"];
    const withIds = (text: string) =>
      text.replace(/(?<=")([\w.-]+)-id(?=")/g, (id, name: string) => {
        return this.#containers.get(name)?.id ?? id;
      });
    return JSON.stringify(inputs, (key, input: unknown) => {
      const value = isSecret(input) ? input.value : input;
      if (key === "image" && value === imageId) return image();
      return typeof value === "string" ? withIds(value) : value;
    });
  }

  /** @returns the notes of a helper script. */
  async #create({ type, name, inputs }: Declared): Promise<string> {
    const labels = Object.fromEntries(labelsIn(inputs["labels"]));
    const engine = clientEngine();
    if (type === types.command) return await this.#run(name, inputs);
    if (type === types.container) await this.#createContainer(name, inputs as never);
    if (type === types.volume) await createVolume(engine, inputs["name"] as string, labels);
    if (type === types.network) {
      const ranges = (inputs["ipamConfigs"] ?? []) as readonly Record<string, string>[];
      const Config = ranges.map(({ subnet, gateway, ipRange }) => ({ subnet, gateway, ipRange }));
      const body = { Name: inputs["name"], Labels: labels, IPAM: { Config } };
      await engine.client.request({ method: "POST", path: "/networks/create", body });
    }
    if (type === types.image && inputs["build"] !== undefined) {
      const build = inputs["build"] as ImageBuild;
      await buildImage(engine, { ...build, image: inputs["name"] as string });
    }
    return "";
  }

  async #run(name: string, command: Declared["inputs"]): Promise<string> {
    const {
      create = "",
      stdin: input,
      environment,
    } = command as { create?: string; stdin?: string; environment?: NodeJS.ProcessEnv };
    if (!scripts.test(create)) return "";
    const env = { ...process.env, ...environment, PULUMI_COMMAND_STDOUT: this.#printed.get(name) };
    const options = { env, input, timeout: 280_000 };
    const { stdout, stderr } = await runWithErrorOutput("sh", ["-c", create], options);
    this.#printed.set(name, stdout);
    return stderr;
  }

  async #createContainer(resource: string, inputs: Inputs): Promise<void> {
    const previous = this.#containers.get(resource)?.id;
    // Only the containers of apps have no fixed name, and so can exist beside their successors.
    if (previous !== undefined && inputs.name !== undefined) await remove(previous);
    else if (previous !== undefined) this.#replaced.push(previous);
    // As in Pulumi's auto-naming. Docker's DNS does not know a name that Docker has made up itself.
    const name = inputs.name ?? `${resource}-${randomBytes(4).toString("hex")}`;
    this.#containers.set(resource, { id: await createContainer({ ...inputs, name }), inputs });
  }

  async #removeUndeclared(declared: readonly Declared[]): Promise<void> {
    const wanted = ofType(declared, types.container);
    for (const [resource, { id }] of this.#containers) {
      if (resource in wanted) continue;
      this.#replaced.push(id);
      this.#containers.delete(resource);
      this.#created.delete(`${types.container} ${resource}`);
    }
    await Promise.all(this.#replaced.splice(0).map(remove));
  }
}

/** In the SDK's wire format, as for `revealSecret`. */
function isSecret(input: unknown): input is { readonly value: unknown } {
  return typeof input === "object" && input !== null && "4dabf18193072939515e22adb298388d" in input;
}

async function remove(container: string): Promise<void> {
  await stopContainer(clientEngine(), container, 60);
  await removeIfExists(clientEngine(), `/containers/${container}?v=1`);
}
