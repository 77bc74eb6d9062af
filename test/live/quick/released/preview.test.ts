import { afterAll, test } from "vitest";
import { changedPaths, partsOf } from "../../../../lib/review/preview.ts";
import { Offline } from "./offline.ts";
import { recordedStacks } from "./recorded.ts";

// Stacks deployed by the released version, previewed with the current program. README.md says what to do when one of
// them changes.

/** The stacks of 0.3.0. Those of earlier versions share the first one's image. */
const isOf030 = (stack: string) => ["released-workloads", "released-site-030"].includes(stack);

const [before030, since030] = [new Offline(), new Offline("docker-0.3.0")];

afterAll(() => Promise.all([before030.project.remove(), since030.project.remove()]));

/** What a preview does to each resource, such as `replace joiner-1 (memory)`; `same` without the resource. */
async function changesOf(stack: string): Promise<string[]> {
  const { steps = [] } = await (isOf030(stack) ? since030 : before030).preview(stack);
  return steps.map((step) =>
    step.op === "same"
      ? step.op
      : `${step.op} ${partsOf(step.urn).name} (${changedPaths(step).join(", ")})`,
  );
}

/** The changes that a stack's preview shows. No seed, joiner, app, job or port proxy is among them. */
const expectedChanges: Readonly<Record<string, readonly string[]>> = {
  // The released program shows these offline as well. Each engine's provider would connect if its address were named.
  "released-engines": ["update engine-a (host)", "update engine-b (host)"],
  // The balancer and the scheduler get the programs of this version.
  "released-apps": [
    "replace balancer-1 (image, labels[4], labels[5])",
    "replace balancer-image (build.context, build.labels, name)",
    "replace balancer-image-removal (stdin, triggers[0])",
    "update convergence (delete, stdin)",
    "update process-limits (stdin)",
  ],
  "released-site": [
    "replace balancer-1 (destroyGraceSeconds, image, labels[4], labels[5], stopTimeout)",
    "replace balancer-2 (destroyGraceSeconds, image, labels[4], labels[5], stopTimeout)",
    "replace balancer-image (build.context, build.labels, name)",
    "replace balancer-image-removal (stdin, triggers[0])",
    "replace clock (image)",
    "replace clock-image (name)",
    "replace clock-image-removal (stdin, triggers[0])",
    "update clock-image-build (stdin)",
    "update convergence (stdin)",
    "update process-limits (stdin)",
    "update release (stdin)",
  ],
  // So do the group proxies. Each alias gets a proxy of its own.
  "released-site-020": [
    "create my_api-proxy ()",
    "create proxy-check ()",
    "replace api-proxy (destroyGraceSeconds, image, mustRun, networksAdvanced, start)",
    "replace balancer-1 (image, labels[4], labels[5])",
    "replace balancer-image (build.cpuPeriod, build.cpuQuota, build.cpuShares, build.forceRemove, build.memory, " +
      "build.memorySwap, build.noCache, build.pullParent, build.shmSize, build.squash, build.suppressOutput, name)",
    "replace balancer-image-removal (stdin, triggers[0])",
    "replace db-proxy (destroyGraceSeconds, image, mustRun, networksAdvanced, start)",
    "replace group.proxy-image (name)",
    "replace group.proxy-image-removal (stdin, triggers[0])",
    "replace web-proxy (destroyGraceSeconds, image, mustRun, networksAdvanced, start)",
    "update convergence (stdin)",
    "update group.proxy-image-build (stdin)",
    "update process-limits (stdin)",
    "update release (stdin)",
  ],
};

/**
 * The commands that run again after an upgrade from a version before 0.3.0. Any other would be a bug: the gossip key's
 * command, for example, would generate a new key.
 */
const again = [
  /^update convergence \(delete\)$/,
  /^update events \(stdin\)$/,
  /^create ([\w-]+-departure|departure(-[ab])?|packages) \(\)$/,
  // Steps of a destroy, which run nothing now.
  /^create (host-)?cleanup \(\)$/,
  /^update (packages|departure(-[ab])?) \(stdin\)$/,
  // The configuration of a host's container is written after the seed, from its endpoint.
  /^create hosts?-config(-[ab])? \(\)$/,
  /^update storage(-[ab])? \(environment.*\)$/,
  // The separate steps for each app and for the balancer are now one release.
  /^create release \(\)$/,
  /^delete ([\w-]+-app-(handover|start-\d+)|balancer-config) \(\)$/,
];

test.concurrent.for(recordedStacks)("%s does not change", async (stack, { expect }) => {
  const steps = await changesOf(stack);
  expect(steps.length).toBeGreaterThan(10);
  const allowed = isOf030(stack) ? [] : again;
  const changes = steps
    .filter((step) => step !== "same" && !allowed.some((known) => known.test(step)))
    .toSorted();
  expect(changes).toEqual(expectedChanges[stack] ?? []);
});
