/** The part of `lib/cluster/containers/userContainer.ts` that needs Pulumi. */
import * as pulumi from "@pulumi/pulumi";
import { type CheckedContainer, findStartErrors } from "../../lib/cluster/containers/startCheck.ts";
import type { UploadedFile } from "../../lib/cluster/files/uploads.ts";
import { ignoreEngineError } from "../../lib/docker/api.ts";
import type { Engine } from "../../lib/docker/engine.ts";
import { currentImage } from "../../lib/docker/images/currentImage.ts";
import type { Labels } from "../../lib/naming/labels.ts";
import {
  type CommonDescription,
  type Variables,
  withSecretValues,
} from "../../lib/cluster/containers/userContainer.ts";
import { runError } from "../runtime/inputError.ts";
import { isRefreshOrDestroy, isUnitTest } from "../runtime/runMode.ts";

/** The provider takes an empty string for missing content. Its decoder skips line breaks, so this is an empty file. */
const emptyInBase64 = "\n";

/** @param secretFiles the values of secrets, by their paths. */
export function uploadArgs(
  secretFiles: ReadonlyMap<string, string>,
  files: readonly UploadedFile[] = [],
) {
  return [
    ...[...secretFiles].map(([file, text]) => ({
      file,
      ...(text === ""
        ? { contentBase64: pulumi.secret(emptyInBase64) }
        : { content: pulumi.secret(text) }),
    })),
    ...files.map(({ path: file, content, isExecutable: executable, mode }) => ({
      file,
      contentBase64: pulumi.secret(content || emptyInBase64),
      ...(mode === undefined
        ? executable && { executable }
        : { permissions: `0${mode.toString(8).padStart(3, "0")}` }),
    })),
  ];
}

export function secretIf<T>(isSecret: boolean, value: pulumi.Output<T>): pulumi.Output<T> {
  return isSecret ? (pulumi.secret(value) as pulumi.Output<T>) : value;
}

/** If a program has an env file, its container's variables get the values, and are a secret. */
export function envArgs(
  { environment }: CommonDescription,
  program: Variables | undefined,
): { readonly envs?: pulumi.Output<string[]> } {
  if (!program?.fileVariables?.length) return {};
  return { envs: pulumi.secret(withSecretValues(environment, program)) };
}

/**
 * Pulumi keeps the outputs of a container that does not change, so making an input a secret does not encrypt what the
 * state already has in plain text.
 */
export function encryptedOutputs(
  inputs: Readonly<Record<string, boolean>>,
): pulumi.CustomResourceOptions {
  const names = Object.keys(inputs).filter((name) => inputs[name]);
  return names.length > 0 ? { additionalSecretOutputs: names } : {};
}

/**
 * Refuses a container that the Docker engine would not start. Whatever replaces the previous container must wait for
 * this. A preview refuses it too, if the engine already has the image.
 *
 * @param image its name, and its ID unless a preview does not know that yet.
 */
export async function checkStart(
  engine: Engine,
  image: { readonly ref: string; readonly id: string | undefined },
  container: CheckedContainer,
  labels: Labels,
): Promise<void> {
  if (isUnitTest() || isRefreshOrDestroy()) return;
  const find = async () => {
    const errors = await findStartErrors(engine, image.id ?? image.ref, container, labels);
    if (errors.length === 0 || image.id !== undefined) return errors;
    // The tag may have moved to another image.
    return (await currentImage(engine, image.ref, false))?.onEngine === undefined ? [] : errors;
  };
  const errors = await (pulumi.runtime.isDryRun() ? find().catch(ignoreEngineError) : find());
  if (errors?.length) throw runError(errors.join("\n"));
}
