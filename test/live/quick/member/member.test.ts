import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { toolchain } from "../../../../cli/setup/toolchain.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { buildImage } from "../../../../lib/docker/images/build.ts";
import { buildArgsOf, defaultSerfVersion } from "../../../../lib/serf/image.ts";
import { docker } from "../../../support/docker.ts";
import { temporaryFolder } from "../../support/stack.ts";

const context = temporaryFolder();

test("docker/member is formatted, and passes go vet and its Go tests", async () => {
  cpSync("docker", context, { recursive: true });
  cpSync(join(import.meta.dirname, "program"), join(context, "member"), { recursive: true });
  const dockerfile = readFileSync("docker/Dockerfile", "utf8");
  const checks = "! gofmt -l . | grep . && go vet . && go test . && go build ";
  const tested = dockerfile.replace("RUN cd /src && go build ", `RUN cd /src && ${checks}`);
  expect(tested).not.toBe(dockerfile);
  writeFileSync(join(context, "Dockerfile"), tested);

  const { env } = await toolchain(clientEngine());
  const [builderImage, runtimeImage] = [env["SERF_BUILDER_IMAGE"], env["SERF_RUNTIME_IMAGE"]];
  const buildArgs = buildArgsOf({ serfVersion: defaultSerfVersion, builderImage, runtimeImage });
  const image = "serf-e2e-member";
  await buildImage(clientEngine(), { image, context, buildArgs, labels: {} });
  onTestFinished(async () => {
    await docker(["image", "rm", image]);
  });
  expect(await docker(["run", "--rm", "--entrypoint", "serf", image, "version"])).toContain(
    defaultSerfVersion,
  );
});
