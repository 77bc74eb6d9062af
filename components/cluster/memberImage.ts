import * as pulumi from "@pulumi/pulumi";
import type { HandlerCheckInput } from "../../lib/cluster/imageChecks/handlerCheck.ts";
import type { ImageCheckInput } from "../../lib/cluster/imageChecks/imageCheck.ts";
import type { PlannedBuild } from "../../lib/cluster/builds/builds.ts";
import { serfImageType } from "../../lib/naming/resourceTypes.ts";
import { type ScriptInput, runScript } from "../runtime/runScript.ts";
import { declareImageBuild } from "./imageBuild.ts";

export interface BuiltImage {
  /** The name with the tag, known before the build. */
  readonly ref: string;
  /** The same name as an output, which resolves once the image is built. */
  readonly name: pulumi.Output<string>;
  readonly id: pulumi.Output<string>;
}

export interface MemberImageArgs {
  /** The component's type token. Default: that of a Serf image. */
  readonly type?: string;
  /** What the image is built from, and how. */
  readonly build: PlannedBuild;
  /** The images that the Dockerfile starts from, if the stack builds them. Default: none. */
  readonly baseImages?: readonly pulumi.Resource[];
  /** Starts an agent in the image before anything depends on it. Default: the image is not checked. */
  readonly check?: Omit<ImageCheckInput, "image"> | undefined;
  /** The user's handlers that must be able to run in the image. Default: there are none. */
  readonly handlerCheck?: Omit<HandlerCheckInput, "image"> | undefined;
  /** The component's inputs in the state. Default: none. */
  readonly inputs?: pulumi.Inputs;
  /** The outputs that the next run reads from the state. They must not depend on the build, which may fail. */
  readonly outputs: pulumi.Inputs;
}

/** The image of a group of members. Its tag is a hash of its inputs, so a preview shows the new name. */
export class MemberImage extends pulumi.ComponentResource implements BuiltImage {
  readonly ref: string;
  readonly name: pulumi.Output<string>;
  readonly id: pulumi.Output<string>;

  constructor(name: string, args: MemberImageArgs, opts?: pulumi.ComponentResourceOptions) {
    const { type = serfImageType, build, baseImages, check, handlerCheck } = args;
    super(type, name, args.inputs, opts);

    const image = declareImageBuild(name, build, { parent: this }, baseImages);
    this.ref = build.source.image;
    this.name = image.name;
    this.id = image.imageId;
    if (check !== undefined) {
      const input: ScriptInput<ImageCheckInput> = { image: image.name, ...check };
      const run = { create: "imageTrial", input, foldsInput: true };
      runScript(`${name}-trial`, run, { parent: this });
    }
    if (handlerCheck !== undefined) declareHandlerCheck(name, image, handlerCheck, this);
    this.registerOutputs(args.outputs);
  }
}

/** Declares the command that fails, before any member changes, if a handler cannot run in an image. */
export function declareHandlerCheck(
  name: string,
  image: Pick<BuiltImage, "name">,
  check: Omit<HandlerCheckInput, "image">,
  parent: pulumi.Resource,
): void {
  const input: ScriptInput<HandlerCheckInput> = { image: image.name, ...check };
  // The scripts are the content of `files`.
  const isSecret = Boolean(check.scripts?.length);
  runScript(
    `${name}-handlers`,
    {
      create: "handlerCheck",
      input: isSecret ? pulumi.secret(input) : input,
      foldsInput: !isSecret,
    },
    { parent, ...(isSecret && { additionalSecretOutputs: ["stdin"] }) },
  );
}
