import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  type GoProgram,
  programVersion,
  provideProgram,
} from "../../../../bench/support/goProgram.ts";
import { docker } from "../../../../support/docker.ts";
import { busyboxImage } from "../../../support/baseImages.ts";
import type { Project } from "../../../support/project.ts";
import { madeOnce } from "../../../support/run/once.ts";

const programs = Object.entries({
  etcd: "go.etcd.io/etcd/server/v3",
  etcdctl: "go.etcd.io/etcd/etcdctl/v3",
}).map(([program, module]): GoProgram => ({
  entry: `test-${program}`,
  folder: import.meta.dirname,
  package: module,
  program,
  versionOf: module,
}));

/** BusyBox with the example's version of etcd, built from its Go modules. It replaces both base images. */
const etcdImage = `serf-e2e-etcd:${programVersion(programs[0]!)}`;

/** Returns the name of an image with etcd on this machine's engine, where it stays. */
export async function provideEtcd(): Promise<string> {
  await madeOnce("etcd", async () => {
    if ((await docker(["image", "ls", "--quiet", etcdImage])) !== "") return;
    const context = mkdtempSync(join(tmpdir(), "serf-etcd-"));
    try {
      for (const built of programs)
        cpSync(join(await provideProgram(built), built.program), join(context, built.program));
      writeFileSync(
        join(context, "Dockerfile"),
        `FROM ${await busyboxImage()}\nCOPY etcd etcdctl /usr/local/bin/`,
      );
      await docker(["build", "--tag", etcdImage, context], 300_000);
    } finally {
      rmSync(context, { recursive: true });
    }
  });
  return etcdImage;
}

/** Replaces the base images of the etcd example in a clone. */
export function useEtcdImage(project: Project, image: string): void {
  const path = "examples/etcd/Dockerfile";
  project.write(path, project.read(path).replaceAll(/^(ARG \w+_IMAGE=).*/gm, `$1${image}`));
}
