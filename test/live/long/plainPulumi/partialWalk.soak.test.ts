import { beforeAll, expect, test } from "vitest";
import { randomNumbers } from "../../../support/random.ts";
import { parsePreview } from "../../../../lib/review/preview.ts";
import { atOnce } from "../../support/plainPulumi.ts";
import { projectWith } from "../../support/stack.ts";
import { walkSteps } from "../../support/walks.ts";
import { PartialRuns } from "./partialRuns.ts";

// After any partial `up`, the state is valid, the outputs name only what exists, and a full `up` converges.

const seed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);
const steps = walkSteps(30);
const random = randomNumbers(seed);
const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)]!;

const stack = "e2e-plain-partial-walk";
const project = projectWith({ [stack]: {} }, { isUp: false });
const pulumi = new PartialRuns(project, stack);

const choices = {
  joiners: [0, 1, 2, 3],
  groups: [{}, { web: { count: 1 } }, { web: { count: 2 } }],
  hostAgent: [true, false],
  tags: [{ zone: "east" }, { zone: "west" }],
  limits: [{ memory: 64 }, { memory: 96 }],
  maxUnavailable: ["all", 1],
} as const;

let config: Record<string, unknown> = { joiners: 1, groups: {}, hostAgent: true };

function declaredMembers(): string[] {
  const numbered = (group: string, count: unknown) =>
    Array.from({ length: Number(count) }, (_, index) => `${group}-${index + 1}`);
  const { web } = config["groups"] as { web?: { count: number } };
  const host = config["hostAgent"] ? ["host"] : [];
  return [
    "seed",
    ...numbered("joiner", config["joiners"]),
    ...numbered("web", web?.count ?? 0),
    ...host,
  ];
}

/** Mostly resources that change, since any other leaves a run with nothing or everything to do. */
async function pickOptions(): Promise<string[]> {
  const preview = parsePreview(await pulumi.succeed("preview", "--json", "--show-sames"))!;
  const all = preview.steps!.filter(({ urn }) => !urn.includes("::pulumi:"));
  const changed = all.filter(({ op }) => op !== "same");
  const pickUrn = () => pick(changed.length > 0 && random() < 0.8 ? changed : all).urn;
  const option = pick([
    "--target",
    "--target",
    "--exclude",
    "--exclude",
    "--replace",
    "--target-replace",
  ]);
  const dependents = option === "--exclude" ? "--exclude-dependents" : "--target-dependents";
  const urns = Array.from({ length: pick([1, 1, 2, 3]) }, pickUrn);
  return [...urns.map((urn) => `${option}=${urn}`), ...(random() < 0.4 ? [dependents] : [])];
}

beforeAll(async () => {
  project.configure(stack, config);
  await pulumi.select();
  await pulumi.succeed("up", ...atOnce);
});

test(
  `${steps} partial runs (SERF_RANDOM_SEED=${seed})`,
  { timeout: (steps + 1) * 240_000 },
  async () => {
    for (let step = 1; step <= steps; step++) {
      for (const [key, values] of [pick(Object.entries(choices)), pick(Object.entries(choices))])
        config = {
          ...config,
          [key]: pick<unknown>(values.filter((value) => value !== config[key])),
        };
      project.configure(stack, config);
      const options = await pickOptions();
      // Pulumi and the program may refuse a choice.
      const { code, output } = await pulumi.run("up", ...options, ...atOnce);
      const errors = output.match(/error: .*/g) ?? [];
      console.log(step, JSON.stringify(config), options, `exit code ${code}`, errors);
      expect(output).not.toMatch(/integrity|panic/);
      const named = await pulumi.named();
      if (code === 0) {
        const existing = await pulumi.existing();
        const declared = existing.filter((name) => declaredMembers().includes(name));
        expect([...named.seed, ...named.joiners, ...named.host].sort(), output).toEqual(declared);
        expect(declared, output).toEqual(expect.arrayContaining(named.members));
      }
      await pulumi.expectConvergence(declaredMembers());
    }
  },
);
