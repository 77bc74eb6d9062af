import { mkdirSync, writeFileSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { docker } from "../../support/docker.ts";
import { randomNumbers } from "../../support/random.ts";
import { containersWith } from "../support/inspect.ts";
import { atOnce, PlainPulumi } from "../support/plainPulumi.ts";
import { projectWith } from "../support/stack.ts";

// Each feature has its own tests. This walk mixes them: an `up` after a successful `up` changes nothing, and sends nothing.

const seed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);
const steps = Number(process.env["SERF_WALK_STEPS"] ?? 4);
const random = randomNumbers(seed);
const pick = <T>(...choices: T[]) => choices[Math.floor(random() * choices.length)]!;

const stack = "e2e-settled-walk";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 900_000 });
const pulumi = new PlainPulumi(project, stack);

/** The walk starts with all features. 0 turns one off. */
const mixture = {
  handlers: 1,
  version: 1,
  workloads: 1,
  template: 1,
  apps: 3,
  jobs: 1,
  balancer: 1,
};

function configure(): void {
  const { handlers, version, workloads, template, apps, jobs, balancer } = mixture;
  const site = { build: "./examples/web", port: 8000 };
  const templates = { "/var/lib/serf/own": { source: "./own.tmpl" } };
  project.write("own.tmpl", `${template} {{ (members "own").Endpoints | join " " }}`);
  const job = { build: site.build, command: "true", schedule: "0 0 1 1 *" };
  project.configure(stack, {
    hostAgent: false,
    joiners: 0,
    ...(handlers && { handlerFolder: "./handlers", handlers: { note: "user:deploy" } }),
    ...(handlers && version && { events: [{ name: "deploy", payload: `v${version}` }] }),
    ...(balancer && apps && { balancer: { port: "auto" } }),
    groups: {
      ...(apps && { web: { count: apps, app: { ...site, check: "/", stopTimeout: 1 } } }),
      ...(jobs && { report: { count: 1, app: job } }),
      ...(workloads && {
        own: { count: workloads, workload: { ...site, ...(template && { templates }) } },
      }),
    },
  });
}

/** The payloads that each member's handler has had. */
async function notes(): Promise<Record<string, string[]>> {
  const roles = ["seed", "joiner"].map((role) =>
    containersWith(stack, { role }, "--format={{.Names}}"),
  );
  const entries = (await Promise.all(roles)).flat().map(async (member) => {
    const script = 'touch "$SERF_DATA/notes"; cat "$SERF_DATA/notes"';
    return [
      member,
      (await docker(["exec", member, "sh", "-c", script])).split("\n").slice(0, -1),
    ] as const;
  });
  return Object.fromEntries(await Promise.all(entries));
}

beforeAll(async () => {
  mkdirSync(project.path("handlers"));
  writeFileSync(project.path("handlers/note"), '#!/bin/sh\ncat >> "$SERF_DATA/notes"\n', {
    mode: 0o755,
  });
  await pulumi.select();
});

test.for(Array.from({ length: steps }, (_, index) => index + 1))(
  `step %i (SERF_RANDOM_SEED=${seed})`,
  { timeout: 900_000 },
  async (step) => {
    const features = Object.keys(mixture) as (keyof typeof mixture)[];
    if (step > 1)
      for (const feature of features.filter(() => random() < 0.4))
        mixture[feature] = pick(0, 1, 2, 3);
    const context = JSON.stringify(mixture);
    configure();
    await pulumi.succeed("up", ...atOnce);
    const before = await notes();
    if (mixture.handlers && mixture.version)
      for (const [member, payloads] of Object.entries(before))
        expect(payloads.at(-1), `${member} with ${context}`).toBe(`v${mixture.version}`);
    const { code, output } = await pulumi.run("up", ...atOnce, "--expect-no-changes");
    expect(code, `${context}\n${output}`).toBe(0);
    expect(await notes(), context).toEqual(before);
  },
);
