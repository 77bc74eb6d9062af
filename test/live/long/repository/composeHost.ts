/** A simulated host on which a generated project runs under Compose, with a registry for its images. */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fallbackImages } from "../../../../lib/docker/images/fallbackImages.ts";
import { copyImage } from "../../../../lib/apps/compose/dataMoves.ts";
import { findCompose } from "../../../../lib/apps/compose/read.ts";
import { provideProgram } from "../../../bench/support/goProgram.ts";
import { startService } from "../../support/hosts/service.ts";
import { registryConfig, registryProgram } from "../../swarm/bed/registry.ts";
import type { Machine } from "../peers/machines.ts";
import { dockerfiles, probe, registry, storeImages } from "./probe.ts";

export const busybox = fallbackImages.runtimeImage;

/** The project's folder in the clone, and the other name with which it is started. */
export const [folder, projectName] = ["site", "live"];

export const ports = { compose: 8001, stack: 8002 };

export class ComposeHost {
  readonly #machine: Machine;

  constructor(machine: Machine) {
    this.#machine = machine;
  }

  writeFiles(into: string, texts: Readonly<Record<string, string>>): void {
    for (const [file, text] of Object.entries(texts)) {
      const path = this.#machine.project.path(into, file);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, text.replace("BUSYBOX", busybox));
    }
  }

  /** Runs a line in the clone's folder. No registry is needed for the image that copies data. */
  run(line: string): Promise<string> {
    const { host, project } = this.#machine;
    const script = `cd "$0" && export SITE_PORT=${ports.compose} && ${line.replace(` ${copyImage} `, ` ${busybox} `)}`;
    return host.run("sh", ["-c", script, project.dir], { timeout: 600_000 });
  }

  async compose(args: string): Promise<void> {
    const program = (await findCompose()).join(" ");
    await this.run(
      `${program} -p ${projectName} -f ${folder}/compose.yaml --env-file ${folder}/prod.env ${args}`,
    );
  }

  /** It runs until the next reboot. */
  async startRegistry(): Promise<void> {
    const { host, project } = this.#machine;
    const program = join(await provideProgram(registryProgram), registryProgram.program);
    await startService(host, {
      command: [program, "serve", registryConfig],
      log: project.path("registry.log"),
      env: {
        ...process.env,
        REGISTRY_HTTP_ADDR: registry,
        REGISTRY_STORAGE_FILESYSTEM_ROOTDIRECTORY: project.path("registry"),
      },
      answers: () =>
        this.run(`docker run --rm --network=host ${busybox} wget -O - http://${registry}/v2/`),
    });
  }

  /** Builds two editions of the store. The engine's tags name the old one, but the registry's has moved on. */
  async buildStores(): Promise<void> {
    this.writeFiles("store", { Dockerfile: dockerfiles.store, "probe.sh": probe });
    for (const edition of ["old", "new"]) {
      await this.run(`docker build --build-arg EDITION=${edition} --tag store:${edition} store`);
      await this.tagStores(edition);
      await this.run(`docker push ${storeImages.pulled}`);
    }
    await this.tagStores("old");
  }

  /** As a pull and a build do. */
  async tagStores(edition: string): Promise<void> {
    for (const name of Object.values(storeImages))
      await this.run(`docker tag store:${edition} ${name}`);
  }
}
