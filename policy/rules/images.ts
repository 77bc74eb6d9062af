/** Requires immutable image references. */
import { isMap } from "../../lib/system/json.ts";
import {
  commandType,
  containerType,
  imageType,
  registryImageType,
  serviceType,
  tagType,
} from "../../lib/naming/resourceTypes.ts";
import {
  containerSpecIn,
  found,
  inputDependsOn,
  belongsToApp,
  isImageBuild,
  jsonIn,
  type StackResource,
  type StackRule,
  unknownValue,
} from "./rule.ts";

/** An image's ID, or a name that ends with a digest. */
const pinnedImage = /(^|@)sha256:[0-9a-f]{64}$/;

/** A name with a registry digest, so that all Swarm nodes pull the same image. */
const registryDigest = /^[^@]+@sha256:[0-9a-f]{64}$/;

export const images: StackRule = {
  name: "pinned-images",
  description:
    "An image is named by its digest or ID, or the stack builds it, or it is an app's. That of an agent's service is " +
    "named by its digest.",
  check: (resources) => {
    const built = resources.filter(
      (resource) => resource.type === imageType && isBuilt(resource, resources),
    );
    const names = namesOf(built, resources);
    const pushed = resources.filter(({ type }) => type === registryImageType);
    const pulled = resources.filter(
      ({ type, inputs }) => type === imageType && pinnedImage.test(String(inputs["name"])),
    );
    const violations = resources.flatMap((resource) => {
      const { type, urn, inputs } = resource;
      const input = { [containerType]: "image", [imageType]: "name" }[type];
      if (input === undefined || belongsToApp(resource)) return [];
      const image = inputs[input];
      if (
        image === unknownValue &&
        inputDependsOn(resource, input, [...built, ...pushed, ...pulled])
      )
        return [];
      if (names.has(image) || (typeof image === "string" && pinnedImage.test(image))) return [];
      const allowed = "a name with a digest, an image ID, or an image that this stack builds";
      return [{ urn, message: found(input, image, allowed) }];
    });
    const serviceViolations = resources.flatMap((resource) => {
      if (resource.type !== serviceType || belongsToApp(resource)) return [];
      const { image } = containerSpecIn(resource.inputs);
      // An image gets its registry digest only when it is pushed.
      if (image === unknownValue && inputDependsOn(resource, "taskSpec", pushed)) return [];
      if (typeof image === "string" && registryDigest.test(image)) return [];
      const allowed = "a name in a registry with its digest";
      const message = found("taskSpec.containerSpec.image", image, allowed);
      return [{ urn: resource.urn, message }];
    });
    return [...violations, ...serviceViolations];
  },
};

/** The names of the images that the stack builds, including the tags it pushes for other Docker engines. */
function namesOf(
  built: readonly StackResource[],
  resources: readonly StackResource[],
): ReadonlySet<unknown> {
  const names = new Set(built.map(({ inputs }) => inputs["name"]));
  names.delete(unknownValue);
  const tags = resources.filter(
    (resource) =>
      resource.type === tagType &&
      (names.has(resource.inputs["sourceImage"]) || inputDependsOn(resource, "sourceImage", built)),
  );
  return new Set([...names, ...tags.map(({ inputs }) => inputs["targetImage"])]);
}

/** Whether the image is built by the provider or by a command it depends on, or is one that the stack pushed. */
function isBuilt(
  { inputs, dependencies }: StackResource,
  resources: readonly StackResource[],
): boolean {
  if (isMap(inputs["build"])) return true;
  return resources.some((resource) => {
    const { urn, type } = resource;
    const { stdin } = resource.inputs;
    if (!dependencies.includes(urn)) return false;
    if (type !== commandType) return type === registryImageType;
    // In the preview of a new stack the image labels are unknown, which makes the helper script's whole stdin unknown.
    if (stdin === unknownValue) return isImageBuild(resource);
    const { image, context } = jsonIn(stdin);
    return image === inputs["name"] && typeof context === "string";
  });
}
