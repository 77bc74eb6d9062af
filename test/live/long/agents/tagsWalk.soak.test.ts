import { expect, test } from "vitest";
import { run } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { randomNumbers } from "../../../support/random.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { atOnce, PlainPulumi } from "../../support/plainPulumi.ts";
import { containersOf, membersIn } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { walkSteps } from "../../support/walks.ts";

const stack = "e2e-own-tags";
const seed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);
const steps = walkSteps(6);

const project = projectWith({ [stack]: {} }, { isUp: false });
const pulumi = new PlainPulumi(project, stack);

type Tags = Record<string, string>;

/** The roles of the members: a plain agent, one beside a workload, and the host's process. */
const roles = { seed: "seed", "web-1": "web", host: "host" };

function serfOf(member: string, ...args: string[]): Promise<string> {
  return member === "host"
    ? run(project.path(".serf", "host", stack, "serf"), args)
    : docker(["exec", `serf-${stack}-${member}`, "serf", ...args]);
}

// The invariant: after an `up`, a member has the declared tags, and of its own all but those whose keys the stack has just
// given up. No member is replaced for any of that.
test(`the stack owns the tags that it declares, and a member all others (seed ${seed})`, async () => {
  const random = randomNumbers(seed);
  const someKeys = () => ["a", "b", "c", "d"].filter(() => random() < 0.45);
  const workload = { image: await busyboxImage(), command: "sleep 100000" };
  await pulumi.select();
  const deploy = async (tags: Tags, step: number) => {
    const reloaded = {
      handlers: { hosts: random() < 0.5 },
      agent: { log_level: step % 2 ? "debug" : "info" },
    };
    project.configure(stack, { tags, groups: { web: { count: 1, workload } }, ...reloaded });
    await pulumi.succeed("up", ...atOnce);
  };
  const seen = async () => {
    const members = await membersIn(`serf-${stack}-seed`);
    return Object.fromEntries(
      members.map(({ name, tags }) => [name.replace(`serf-${stack}-`, ""), tags]),
    );
  };
  await deploy({}, 0);
  const identities = async () => [await containersOf(stack), project.hostAgentPid(stack)];
  const before = await identities();
  const model = new Map<string, Tags>(
    Object.entries(roles).map(([member, role]) => [member, { role }]),
  );
  let declared: Tags = {};

  for (let step = 1; step <= steps; step++) {
    for (const [member, tags] of model) {
      for (const key of someKeys()) {
        tags[key] = `own${step}`;
        await serfOf(member, "tags", "-set", `${key}=own${step}`);
      }
    }
    await expect.poll(seen, { timeout: 20_000 }).toEqual(Object.fromEntries(model));
    const isOverridden = [...model.values()].some((tags) =>
      Object.entries(declared).some(([key, value]) => tags[key] !== value),
    );
    await project.exit(isOverridden ? 1 : 0, "status", "--stack", stack);
    if (!isOverridden) await pulumi.succeed("preview", "--expect-no-changes");

    const next = Object.fromEntries(someKeys().map((key) => [key, `declared${step}`]));
    await deploy(next, step);
    for (const [member, tags] of model) {
      const own = Object.entries(tags).filter(([key]) => !(key in declared));
      model.set(member, { ...Object.fromEntries(own), ...next });
    }
    declared = next;
    expect(await seen(), `step ${step}`).toEqual(Object.fromEntries(model));
  }
  expect(await identities()).toEqual(before);
});
