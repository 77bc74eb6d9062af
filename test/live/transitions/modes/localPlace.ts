import { clientEngine } from "../../../../lib/docker/engine.ts";
import { buildImage } from "../../../../lib/docker/images/build.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { files, type Place } from "../baseStack.ts";

/** The images and the address of this machine's engine. The images stay there for the next run. */
export async function localPlace(): Promise<Pick<Place, "images" | "address">> {
  const images = ["serf-e2e-transitions:first", "serf-e2e-transitions:other"] as const;
  await docker(["tag", await busyboxImage(), images[0]]);
  await buildImage(clientEngine(), {
    image: images[1],
    context: `${files}/other-image`,
    buildArgs: { RUNTIME_IMAGE: images[0] },
    labels: {},
  });
  const format = "--format={{(index .IPAM.Config 0).Subnet}}";
  const subnet = await docker(["network", "inspect", "bridge", format]);
  return { images, address: subnet.trim().replace(/0\/\d+$/, "1") };
}
