import { makeProgramImage } from "../../../../../cli/setup/tools/debianImages.ts";
import { clientEngine } from "../../../../../lib/docker/engine.ts";
import { docker } from "../../../../support/docker.ts";
import type { Project } from "../../../support/project.ts";
import { madeOnce } from "../../../support/run/once.ts";

/** Debian's etcd with BusyBox. Unlike the official programs, Debian's need libraries, so it replaces both base images. */
const debianEtcd = "serf-e2e-etcd:1";

/** Returns the name of an image with etcd on this machine's engine, where it stays. */
export async function provideEtcd(): Promise<string> {
  await madeOnce("etcd", async () => {
    if ((await docker(["image", "ls", "--quiet", debianEtcd])) !== "") return;
    const programs = { "etcd-server": "bin/etcd", "etcd-client": "bin/etcdctl" };
    await makeProgramImage(clientEngine(), debianEtcd, programs);
  });
  return debianEtcd;
}

/** Replaces the base images of the etcd example in a clone. */
export function useEtcdImage(project: Project, image: string): void {
  const path = "examples/etcd/Dockerfile";
  project.write(path, project.read(path).replaceAll(/^(ARG \w+_IMAGE=).*/gm, `$1${image}`));
}
