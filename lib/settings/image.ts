import { defaultSerfVersion, refusedSerf, serfChecksums } from "../serf/image.ts";
import { baseImage, oneOf, optionalText } from "./values/kinds.ts";

/** A group of joiners can override these settings. */
export const imageSettings = {
  serfVersion: oneOf(
    [
      defaultSerfVersion,
      ...Object.keys(serfChecksums).filter((version) => version !== defaultSerfVersion),
    ],
    {
      description: "The Serf version in the image",
      change: baseImage.change,
      sharing: "printAndCopy",
    },
    refusedSerf,
  ),
  builderImage: optionalText({
    ...baseImage,
    allowed: "an image reference, for example registry.example/golang:1.26-alpine",
    description:
      "The image that Serf is compiled in, instead of the one pinned in docker/Dockerfile",
    sharing: "printAndCopy",
  }),
  runtimeImage: optionalText({
    ...baseImage,
    allowed: "an image reference, for example registry.example/busybox:1.37",
    description: "The image that Serf runs in, instead of the one pinned in docker/Dockerfile",
    sharing: "printAndCopy",
  }),
};
