import { haproxyImage } from "../../support/baseImages.ts";
import type { Project } from "../../support/project.ts";
import { debian, provideDebian } from "./debian.ts";

/** Replaces the base images of a clone's HAProxy example with images that need no registry. */
export async function useLocalBaseImages(project: Project): Promise<void> {
  await provideDebian();
  const images = { web: debian, lb: await haproxyImage() };
  for (const [folder, image] of Object.entries(images)) {
    const path = `examples/haproxy/${folder}/Dockerfile`;
    project.write(path, project.read(path).replace(/^(ARG \w+_IMAGE=).*/, `$1${image}`));
  }
}
