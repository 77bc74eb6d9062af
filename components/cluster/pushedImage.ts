import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { registryImageName, type Registry } from "../../lib/docker/images/registry.ts";
import type { Labels } from "../../lib/naming/labels.ts";
import { declareImageRemoval } from "./imageBuild.ts";
import type { BuiltImage } from "./memberImage.ts";

export interface PushedImageArgs {
  /** The image on the engine that has built it. */
  readonly image: BuiltImage;
  /** The registry to push to. */
  readonly registry: Registry;
  /** The stack's labels. */
  readonly labels: Labels;
}

/** An image in the registry from which other engines pull it. It stays there when the stack is destroyed. */
export class PushedImage extends pulumi.ComponentResource {
  /** The reference by digest, so that all nodes run the same image. */
  readonly reference: pulumi.Output<string>;

  constructor(name: string, args: PushedImageArgs, opts?: pulumi.ComponentResourceOptions) {
    const { image, registry, labels } = args;
    const target = registryImageName(registry, image.ref);
    super("serf:swarm:PushedImage", name, { target }, opts);

    // The provider does not remove the tag from this engine.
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
        // Without `authConfig` the provider looks up the registry in its own configuration, and fails if it is missing.
        authConfig: { address, username, password: pulumi.secret(password) },
        triggers: { image: image.id },
      },
      // The provider would delete the old one first, and Pulumi before it all containers that have its image.
      { parent: this, deleteBeforeReplace: false },
    );
    this.reference = pulumi.interpolate`${registry.repository}@${pushed.sha256Digest}`;
    this.registerOutputs({ reference: this.reference });
  }
}
