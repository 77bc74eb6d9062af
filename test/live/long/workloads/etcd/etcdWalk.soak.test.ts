import { test } from "vitest";
import { randomNumbers } from "../../../../support/random.ts";
import { walkSteps } from "../../../support/walks.ts";
import { localEtcd } from "./stack.ts";
import { type Step, steps } from "./steps.ts";

// The steps of scenario.test.ts, in a seeded random order.

const randomSeed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);
const random = randomNumbers(randomSeed);
const names = Object.keys(steps) as Step[];
const walk = Array.from(
  { length: walkSteps(20) },
  () => names[Math.floor(random() * names.length)]!,
);

const etcd = localEtcd("e2e-etcd-walk");

test.each(walk)(`no write is lost by %s (SERF_RANDOM_SEED=${randomSeed})`, async (step) => {
  await steps[step](etcd);
  await etcd.expectIntact();
});

test("a preview shows no changes", () => etcd.project.expectNoChange(etcd.name));
