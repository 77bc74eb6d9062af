import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { balancerContext } from "../../lib/apps/balancer/image.ts";
import {
  buildArgsOf,
  buildContext,
  imageChoice,
  type ImageChoice,
  imageRef,
  inRegistry,
  registryOf,
} from "../../lib/serf/image.ts";
import { generationLabel, type Labels } from "../../lib/naming/labels.ts";
import { balancerImageType, orUnknown, serfImageType } from "../../lib/naming/resourceTypes.ts";
import { type ImageBuild, type ImageRemovalInput, secretVariable } from "../../lib/docker/images/build.ts";
import type { ImageCheckInput } from "../../lib/cluster/membership/imageCheck.ts";
import { after, type StackPlan } from "../stack/plan.ts";
import { type ProgramInput, runProgram } from "../stack/runProgram.ts";

export type Images = ReturnType<typeof declareImages>;

/** The stack's image, and one for each group that chooses another; other engines and nodes pull from the registry. */
export function declareImages(plan: StackPlan) {
  const { nameOf, settings, agents, fallbacks } = plan;
  const main = declareSerfImage(plan, "image", settings);
  const ofSerf = new Map([[main.ref, main]]);
  for (const { name, image } of settings.groups) {
    const choice = { ...settings, ...image };
    const ref = refOf(plan, choice);
    if (!ofSerf.has(ref)) ofSerf.set(ref, declareSerfImage(plan, `image-${name}`, choice));
  }
  const build = agents.balancerBuild;
  const balancer =
    build &&
    new MemberImage(nameOf("balancer-image"), plan, {
      type: balancerImageType,
      // The agent is taken from the stack's image.
      source: { ...build, image: build.ref, context: balancerContext, after: [main] },
      outputs: { standIn: fallbacks.haproxyImage, program: build.program },
    });
  const all = [...ofSerf.values(), ...(balancer ? [balancer] : [])];
  const isShared = settings.registry !== undefined;
  const pushed = new Map(
    (isShared ? all : []).map((image, index) => {
      const name = nameOf(index === 0 ? "pushed-image" : `pushed-image-${index}`);
      return [image.ref, new PushedImage(name, plan, image, after(plan, ...all))];
    }),
  );
  return {
    /** The image of the seed, of the host's agent and of every group that does not choose its own. */
    main,
    all,
    balancer,
    /** The names by which the engines know them, the main one first. */
    refs: all.map(({ ref }) => (isShared ? inRegistry(registryOf(settings), ref) : ref)),
    /** The images in the registry, by their `ref`; empty if all members run on the engine that builds them. */
    pushed,
    /** What must exist before anything is created from them. */
    ready: isShared ? [...pushed.values()] : all,
  };
}

interface MemberImageArgs {
  readonly type: string;
  readonly source: ImageBuildArgs;
  readonly inputs?: pulumi.Inputs;
  /** What the next preview needs from the state. Nothing that the build returns, which may fail. */
  readonly outputs: pulumi.Inputs;
}

export class MemberImage extends pulumi.ComponentResource {
  /** The name with the tag, known before the build. */
  readonly ref: string;
  /** The same, once it has been built. */
  readonly name: pulumi.Output<string>;
  readonly id: pulumi.Output<string>;

  constructor(name: string, plan: StackPlan, { type, source, inputs, outputs }: MemberImageArgs) {
    super(type, name, inputs, plan.engine);

    const image = declareImageBuild(name, plan, source, { parent: this });
    this.ref = source.image;
    this.name = image.name;
    this.id = image.imageId;
    this.registerOutputs(outputs);
  }
}

/** The tag is a hash of the inputs: only their change builds the image again, and a preview shows the new name. */
export function declareSerfImage(plan: StackPlan, id: string, wanted: ImageChoice): MemberImage {
  const { nameOf, settings, fallbacks, builder, labels } = plan;
  const choice = imageChoice(wanted, fallbacks);
  const { handlerFolder } = choice;
  const ref = refOf(plan, wanted);
  const name = nameOf(id);
  const image = new MemberImage(name, plan, {
    type: serfImageType,
    inputs: { ...choice },
    source: { image: ref, context: buildContext, buildArgs: buildArgsOf(choice), handlerFolder },
    outputs: {
      ref,
      builder,
      standInBuilder: fallbacks.builderImage,
      standInRuntime: fallbacks.runtimeImage,
    },
  });
  const { limits, convergenceTimeout: timeout, maxUnavailable } = settings;
  // In a rolling change a broken image must be found before the first member is replaced.
  if (maxUnavailable !== undefined) {
    const input: ProgramInput<ImageCheckInput> = { image: image.name, labels, limits, timeout };
    runProgram(`${name}-trial`, { create: "imageTrial", input }, { parent: image });
  }
  return image;
}

function refOf({ names, fallbacks }: StackPlan, choice: ImageChoice): string {
  return imageRef(names.prefix, imageChoice(choice, fallbacks));
}

/** An image in the registry from which other engines pull it. It stays there when the stack is destroyed. */
export class PushedImage extends pulumi.ComponentResource {
  /** By its digest, so that all nodes run the same. */
  readonly reference: pulumi.Output<string>;

  constructor(
    name: string,
    { settings, labels }: StackPlan,
    image: Pick<MemberImage, "ref" | "name" | "id">,
    opts?: pulumi.ComponentResourceOptions,
  ) {
    const registry = registryOf(settings);
    const target = inRegistry(registry, image.ref);
    super("serf:swarm:PushedImage", name, { target }, opts);

    // The provider leaves the name on this engine.
    const removal = declareImageRemoval(name, target, labels, { parent: this });
    const tag = new docker.Tag(
      name,
      { sourceImage: image.name, targetImage: target, tagTriggers: [image.id] },
      { parent: this, dependsOn: removal },
    );
    const { user: username = "", password = "", address } = registry;
    const pushed = new docker.RegistryImage(
      name,
      {
        name: tag.targetImage,
        keepRemotely: true,
        // Without it the provider asks its own configuration for the registry, and fails if there is none.
        authConfig: { address, username, password: pulumi.secret(password) },
        triggers: { image: image.id },
      },
      { parent: this },
    );
    this.reference = pulumi.interpolate`${registry.repository}@${pushed.sha256Digest}`;
    this.registerOutputs({ reference: this.reference });
  }
}

interface ImageBuildArgs extends Omit<ImageBuild, "labels"> {
  /**
   * For an app the docker client builds: the provider would not say why it fails. The image stays if the folder moves.
   */
  readonly isForApp?: boolean;
  readonly after?: readonly pulumi.Resource[];
}

/** Declares an image that is built on the engine, and removed with the stack. */
export function declareImageBuild(
  name: string,
  { labels: ownLabels, generations, builder, settings }: StackPlan,
  { isForApp = false, after = [], ...args }: ImageBuildArgs,
  opts: pulumi.CustomResourceOptions,
): docker.RemoteImage {
  const { image, context, buildArgs, setting, handlerFolder, dockerfile, target, secrets, ssh } =
    args;
  const generation = generations.ofImage(image);
  const labels = { ...ownLabels, [generationLabel]: generation };
  // The provider removes images by name, also the replacement of one that was lost. The image depends on the command
  // that removes it, which is therefore destroyed last, when no container uses the image any more.
  const removal = declareImageRemoval(name, image, ownLabels, opts);
  // In the order in which the states of running stacks have them.
  const own = { image, context, buildArgs, labels, setting, handlerFolder };
  const input: ImageBuild = { ...own, dockerfile, target, secrets, ssh };
  const isBuilt = isForApp && generations.recorded.images.get(image) === generation;
  // The provider's own build uses BuildKit on the engine of its process's `DOCKER_HOST`, without TLS. It ignores the
  // provider's `host` and the docker client's contexts
  // (https://github.com/kreuzwerker/terraform-provider-docker/blob/96d331c98ff4/internal/provider/docker_cli.go).
  // If an engine is chosen explicitly, the docker client builds the image instead, and the provider finds it there; see
  // `imageBuilder`. Only the client can add event handlers of the user's.
  const isByClient = isForApp || builder === "client" || handlerFolder !== undefined;
  const variables = secrets?.map(
    (secret, index) =>
      [secretVariable(index), pulumi.secret(orUnknown(settings.secrets[secret]!))] as const,
  );
  const run = {
    create: "imageBuild",
    input,
    environment: variables && Object.fromEntries(variables),
  };
  // As in Docker's own cache, another value of a secret is no reason to build again.
  const ignoreChanges = isBuilt ? ["stdin", "environment"] : [];
  const options = { ...opts, dependsOn: [...after], ignoreChanges };
  const build = isByClient ? [runProgram(`${name}-build`, run, options)] : [];
  const source = isByClient
    ? { triggers: { built: generation } }
    : { build: { context, buildArgs, label: labels } };
  return new docker.RemoteImage(
    name,
    { name: image, keepLocally: true, ...source },
    { ...opts, dependsOn: [removal, ...after, ...build] },
  );
}

function declareImageRemoval(
  name: string,
  image: string,
  labels: Labels,
  opts: pulumi.CustomResourceOptions,
): pulumi.Resource {
  const input: ImageRemovalInput = { image, labels };
  return runProgram(`${name}-removal`, { delete: "imageRemoval", input, triggers: [image] }, opts);
}
