import { haproxyImage } from "../../support/baseImages.ts";
import type { Project } from "../../support/project.ts";
import { debian, provideDebian } from "./debian.ts";

/** The file that the HAProxy example renders. */
export const renderedConfig = "/var/lib/serf/haproxy.cfg";

/** Replaces the base image of the web servers in a clone's HAProxy example with one that needs no registry. */
export async function useLocalBaseImages(project: Project): Promise<void> {
  await provideDebian();
  const path = "examples/haproxy/web/Dockerfile";
  project.write(path, project.read(path).replace(/^(ARG \w+_IMAGE=).*/, `$1${debian}`));
}

/** Does the same for the load balancer, in a stack's file or in commands. */
export async function withLocalHaproxy(text: string): Promise<string> {
  return text.replace("haproxy:3.2-alpine", await haproxyImage());
}
