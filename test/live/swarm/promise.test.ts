import { beforeAll } from "vitest";
import { docker } from "../../support/docker.ts";
import { testPromises } from "../long/rolling/promise.ts";
import { attributesImage } from "../support/backups.ts";
import { describeUnless } from "../support/describeUnless.ts";
import { whyHostsUnavailable } from "../support/hosts/site.ts";
import { stackOnBed } from "./bedStack.ts";

const stack = "e2e-promises";

describeUnless(whyHostsUnavailable(), "on two engines", () => {
  const { bed, project } = stackOnBed(stack, { engines: 2, managers: 1 });

  beforeAll(async () => {
    // Otherwise each engine would compile it for the backup.
    const archive = project.path("images.tar");
    await docker(["save", "--output", archive, await attributesImage()], 120_000);
    for (const engine of bed.engines) await engine.docker(["load", "--input", archive], 120_000);
  });

  testPromises(project, stack, () => ({
    hosts: bed.engines.map(({ socketHost }) => socketHost),
    settings: { ...bed.registrySettings, engines: bed.engineSettings },
  }));
});
