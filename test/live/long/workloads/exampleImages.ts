import { haproxyImage } from "../../support/baseImages.ts";
import type { Project } from "../../support/project.ts";
import { debian, provideDebian } from "./debian.ts";

/** The file that the HAProxy example renders. */
export const renderedConfig = "/var/lib/serf/haproxy.cfg";

/** Replaces the base images of a clone's HAProxy example with images that need no registry. */
export async function useLocalBaseImages(project: Project): Promise<void> {
  await provideDebian();
  const images = { web: debian, lb: await haproxyImage() };
  for (const [folder, image] of Object.entries(images)) {
    const path = `examples/haproxy/${folder}/Dockerfile`;
    project.write(path, project.read(path).replace(/^(ARG \w+_IMAGE=).*/, `$1${image}`));
  }
}

/** Does the same for HAProxy's own image, in a stack's file or in commands. */
export async function withLocalHaproxy(text: string): Promise<string> {
  return text.replace("haproxy:3.2-alpine", await haproxyImage());
}
