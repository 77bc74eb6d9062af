/**
 * Deploys and destroys a stack that needs all of the project's images. On a new Docker engine their Go programs take minutes to
 * compile, which would count against the timeouts of the first tests.
 */
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { toolchain } from "../../../cli/setup/toolchain.ts";
import { clientEngine } from "../../../lib/docker/engine.ts";
import { fallbackImages } from "../../../lib/docker/images/fallbackImages.ts";
import { project } from "../../../lib/naming/names.ts";
import { configurationOf, copyProject } from "../../bench/support/projectCopy.ts";
import { pulumi } from "../../bench/support/pulumi.ts";

const stack = "build-cache";
const image = fallbackImages.runtimeImage;
const groups = {
  web: { count: 1, app: { image, command: "httpd -f -p 8000", port: 8000 } },
  job: { count: 1, app: { image, command: ["true"], schedule: "@yearly" } },
};

const { dir, env } = await copyProject((await toolchain(clientEngine(), { haproxy: true })).env);
const backend = join(dir, "..", "state");
await mkdir(backend);
const settings = configurationOf({ joiners: 0, groups, balancer: { port: 8080 } });
await writeFile(join(dir, `Pulumi.${stack}.yaml`), settings);

const { init, up, destroy } = pulumi({ cwd: dir, project, stack, backend, env });
await init();
await up();
await destroy();
