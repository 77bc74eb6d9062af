import { appendFileSync, cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { instructionsOf } from "../../../../lib/docker/images/dockerfile.ts";
import { type ImageChoice, programBuild, serfBuild } from "../../../../lib/serf/image.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

const choice = { serfVersion: "0.11.0", builderImage: "go:1", runtimeImage: undefined };

/** The names that a new run of the program gives the images. */
async function namesOf(choice: ImageChoice): Promise<Record<string, string>> {
  vi.resetModules();
  const { hashOwnImage, imageRef, programBuild } = await import("../../../../lib/serf/image.ts");
  const serf = imageRef("serf", choice);
  return {
    serf,
    balancer: programBuild("balancer", "", choice, { SERF_IMAGE: serf }).image,
    proxy: programBuild("proxy", "", choice).image,
    scheduler: programBuild("scheduler", "", choice).image,
    attributes: hashOwnImage("attributes", {}),
  };
}

const differences = (before: Record<string, string>, after: Record<string, string>) =>
  Object.keys(before).filter((name) => before[name] !== after[name]);

test("an edit changes the names of only those images that are made from the file", async () => {
  const [clone, copy] = [process.cwd(), temporaryFolder()];
  cpSync("docker", join(copy, "docker"), { recursive: true });
  process.chdir(copy);
  onTestFinished(() => process.chdir(clone));
  for (const [file, expected] of Object.entries({
    Dockerfile: ["serf", "balancer"],
    "compile-serf.sh": ["serf", "balancer"],
    "member/internal/proc/process.go": ["serf", "balancer"],
    "proxy.conf": ["serf", "balancer"],
    "balancer/Dockerfile": ["balancer"],
    "balancer/go.mod": ["balancer"],
    "balancer/new_test.go": [],
    "proxy/healthagent/agent.go": ["proxy"],
    "scheduler/main.go": ["scheduler"],
    "attributes/main.go": ["attributes"],
  })) {
    const before = await namesOf(choice);
    appendFileSync(join("docker", file), "\n");
    expect(differences(before, await namesOf(choice)), file).toEqual(expected);
  }
});

test.for([
  [{ serfVersion: "0.10.4" }, ["serf", "balancer"]],
  [{ runtimeImage: "alpine" }, ["serf", "balancer"]],
  [{ builderImage: undefined }, ["serf", "balancer", "proxy", "scheduler"]],
] as const)("%j changes the names of %j", async ([change, expected]) => {
  const before = await namesOf(choice);
  expect(differences(before, await namesOf({ ...choice, ...change }))).toEqual(expected);
});

test.for(["balancer", "proxy", "scheduler"] as const)(
  "the %s is compiled after the same steps as Serf, which the engine thus has in its cache",
  (program) => {
    const stepsOf = (dockerfile: string) => {
      const steps = instructionsOf(readFileSync(join("docker", dockerfile), "utf8"));
      const first = steps.findIndex((step) => step.startsWith("FROM"));
      return steps.slice(first, steps.findIndex((step) => step.startsWith("RUN")) + 1);
    };
    const { dockerfile, buildArgs } = programBuild(program, "", choice);
    expect(stepsOf(dockerfile)).toEqual(stepsOf("Dockerfile"));
    expect(buildArgs).toEqual(serfBuild("serf", choice).buildArgs);
  },
);
