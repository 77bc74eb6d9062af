import { afterAll, test } from "vitest";
import { textReview } from "../../../../lib/review/markdown.ts";
import { memberChanges } from "../../../../lib/review/members.ts";
import { changedPaths, nameOf, type Preview } from "../../../../lib/review/preview.ts";
import { imageLayout } from "../../../../lib/serf/image.ts";
import { Offline } from "./offline.ts";
import { readRecorded, recordedStacks } from "./recorded.ts";

// Stacks deployed by the released version, previewed with the current program. README.md says what to do when one of
// them changes.

/**
 * The stacks since 0.3.0, with what the review of each begins with. They get the current image.
 * Those of earlier versions keep the first one's, so that only the program can change their members.
 */
const upgrades: Readonly<Record<string, string>> = {
  "released-workloads": "5 members are replaced; at most 1 of 5 is down at a time",
  "released-site-030": "5 members are replaced; at most 5 of 5 are down at a time",
  "released-templates": "5 members are replaced; at most 1 of 5 is down at a time",
  "released-site-040": "5 members are replaced; at most 1 of 5 is down at a time",
  "released-metrics": "5 members are replaced; at most 1 of 5 is down at a time",
  "released-results": "6 members are replaced; at most 1 of 6 is down at a time",
  "released-events": "6 members are replaced; at most 1 of 6 is down at a time",
  "released-site-070": "5 members are replaced; at most 5 of 5 are down at a time",
  "released-rollouts": "6 members are replaced; at most 1 of 6 is down at a time",
  "released-site-080": "5 members are replaced; at most 5 of 5 are down at a time",
  "released-site-060": "8 members are replaced; at most 1 of 8 is down at a time",
  "released-site-050": "5 members are replaced; at most 1 of 5 is down at a time",
};

const [before030, since030] = [new Offline(), new Offline("current")];

afterAll(() => Promise.all([before030.project.remove(), since030.project.remove()]));

/** What a preview does to each resource, such as `replace joiner-1 (memory)`; `same` without the resource. */
function changesOf({ steps = [] }: Preview): string[] {
  return steps.map((step) =>
    step.op === "same" ? step.op : `${step.op} ${nameOf(step)} (${changedPaths(step).join(", ")})`,
  );
}

/** The options that the provider has added to the `build` in the state. */
const buildDefaults =
  "build.cpuPeriod, build.cpuQuota, build.cpuShares, build.forceRemove, build.memory, build.memorySwap, " +
  "build.noCache, build.pullParent, build.shmSize, build.squash, build.suppressOutput";

/** What follows from a new member image in any stack. The commands only get the image's name. */
const newImage = [
  `replace image (${buildDefaults}, name)`,
  "replace image-removal (stdin, triggers[0])",
  "update host ()",
  "update seed ()",
];

/** The provider builds the images of the proxies and the scheduler, and no longer the docker client. */
const newSupportImage = (image: string) => [
  `replace ${image} (build, name, triggers.built)`,
  `replace ${image}-removal (stdin, triggers[0])`,
  `delete ${image}-build ()`,
];

/** The balancer is compiled on top of Serf, in the same build context. */
const balancerBuild =
  "build.buildArgs.SERF_SUM, build.buildArgs.SERF_VERSION, build.context, build.dockerfile";

/** The mount that members without a workload get for their handlers. */
const tmpfs = 'tmpfs["/etc/serf/handlers"]';

/** The mount through which any user of a workload reads the count. */
const runTmpfs = 'tmpfs["/run/serf"]';

/** The member of a workload without a `stopTimeout`, which also gets more time to stop. */
const stopsLater = (member: string, paths: string) =>
  `replace ${member} (destroyGraceSeconds, ${paths}, stopTimeout, ${runTmpfs}, volumes)`;

/** Without an engine, the volumes of a workload's new container are unknown, and so is the input of its preparation. */
const newWorkloadImage = (group: string) => [
  `replace ${group}-workload (name)`,
  `replace ${group}-workload-removal (stdin, triggers[0])`,
  `update ${group}-workload-build (stdin)`,
];
const newScheduler = [...newSupportImage("clock-image"), "replace clock (image)"];
const newProxies = [
  ...newSupportImage("group.proxy-image"),
  ...["api", "db", "my_api"].map((name) => `replace ${name}-proxy (image)`),
  "update proxy-check (stdin)",
];

/** The changes of the small site, up to 0.5.0. */
const smallSite = [
  ...newImage,
  ...newProxies,
  ...["seed", "api-1", "db-1"].map(
    (member) => `replace ${member} (image, labels[4], labels[5], ${tmpfs})`,
  ),
  `replace balancer-1 (image, labels[4], labels[5], ${tmpfs}, volumes)`,
  `replace balancer-image (build.buildArgs.SERF_IMAGE, ${balancerBuild}, name)`,
  "replace balancer-image-removal (stdin, triggers[0])",
  "create storage-private ()",
  "update release (stdin)",
];

/** The changes that a stack's preview shows. No existing app, job, volume, key or address is among them. */
const expectedChanges: Readonly<Record<string, readonly string[]>> = {
  "released-engines": [
    // The released program shows these offline as well. Each engine's provider would connect if its address were named.
    "update engine-a (host)",
    "update engine-b (host)",
    // A command removes a pulled image, and no longer the provider.
    "create image-b-removal ()",
    "update image-b (keepLocally)",
  ],
  // The balancer, its port proxies and the scheduler get the programs of this version.
  "released-apps": [
    "replace balancer-1 (image, labels[4], labels[5], volumes)",
    `replace balancer-image (${balancerBuild}, build.labels, name)`,
    "replace balancer-image-removal (stdin, triggers[0])",
    "create storage-private ()",
  ],
  "released-site": [
    "replace balancer-1 (destroyGraceSeconds, image, labels[4], labels[5], stopTimeout, volumes)",
    "replace balancer-2 (destroyGraceSeconds, image, labels[4], labels[5], stopTimeout, volumes)",
    `replace balancer-image (${balancerBuild}, build.labels, name)`,
    "replace balancer-image-removal (stdin, triggers[0])",
    "create storage-private ()",
    "replace balancer-port-18137 (labels[3])",
    "replace balancer-port-18138 (labels[3])",
    ...newScheduler,
    "update release (stdin)",
  ],
  // So do the group proxies. Each alias gets a proxy of its own.
  "released-site-020": [
    "create my_api-proxy ()",
    "create proxy-check ()",
    "replace api-proxy (destroyGraceSeconds, image, mustRun, networksAdvanced, start)",
    "replace balancer-1 (image, labels[4], labels[5], volumes)",
    `replace balancer-image (${balancerBuild}, name)`,
    "replace balancer-image-removal (stdin, triggers[0])",
    "create storage-private ()",
    "replace db-proxy (destroyGraceSeconds, image, mustRun, networksAdvanced, start)",
    ...newSupportImage("group.proxy-image"),
    ...newScheduler,
    "replace web-proxy (destroyGraceSeconds, image, mustRun, networksAdvanced, start)",
    "update release (stdin)",
  ],
  // Every member is replaced, for its image.
  "released-workloads": [
    ...newImage,
    ...["seed", "joiner-1"].map(
      (member) => `replace ${member} (image, labels[5], labels[6], ${tmpfs})`,
    ),
    stopsLater("api-1", "envs[1], envs[2], envs[4], image, labels[5], labels[7], networksAdvanced"),
    stopsLater("web-1", "envs[0], envs[1], envs[3], image, labels[5], labels[7], networksAdvanced"),
    "create web-1-preparation ()",
    "update api-1-preparation (stdin)",
    ...["api", "web"].flatMap(newWorkloadImage),
    "update host (stdin)",
    "update image-trial (stdin)",
  ],
  "released-site-030": [...smallSite, `replace host (image, labels[4], labels[5], ${tmpfs})`],
  "released-templates": [
    ...newImage,
    ...["seed", "host", "joiner-1"].map(
      (member) => `replace ${member} (image, labels[5], labels[6], ${tmpfs})`,
    ),
    `replace api-1 (envs[2], envs[3], envs[5], image, labels[5], labels[8], ${runTmpfs}, volumes)`,
    stopsLater("db-1", "envs[0], envs[1], envs[3], image, labels[5], labels[7]"),
    "update api-1-preparation (stdin)",
    ...["api", "db"].flatMap(newWorkloadImage),
    "update api-templates (stdin)",
    "update api-workload-templates (stdin)",
    "update db-1-departure (stdin)",
    "update db-1-preparation (stdin)",
    "update image-trial (stdin)",
  ],
  "released-site-040": [...smallSite, "update host (stdin)", "update image-trial (stdin)"],
  // The scripts of handlerFolder leave the image, so the provider builds it, and no longer the docker client.
  "released-metrics": [
    "delete image-build ()",
    "replace image (build, name, triggers.built)",
    "replace image-removal (stdin, triggers[0])",
    ...["host", "image", "seed"].map((component) => `update ${component} ()`),
    // The members keep their positions in the events with their data.
    "delete storage-events ()",
    ...["seed", "host", "joiner-1"].map(
      (member) => `replace ${member} (image, labels[5], labels[6], ${tmpfs}, volumes[1])`,
    ),
    // The engine has reported these ports in another order.
    `replace api-1 (envs[2], envs[3], envs[5], image, labels[5], labels[8], ports[0].external, ports[0].ip, ports[1].external, ports[1].ip, ${runTmpfs}, volumes)`,
    stopsLater("db-1", "envs[0], envs[1], envs[3], image, labels[5], labels[7]"),
    "update api-1-preparation (stdin)",
    ...["api", "db"].flatMap(newWorkloadImage),
    ...["api-workload", "db-workload", "image"].map((image) => `update ${image}-handlers (stdin)`),
    "update api-templates (stdin)",
    "update api-workload-templates (stdin)",
    "update db-1-departure (stdin)",
    "update db-1-preparation (stdin)",
    "update image-trial (stdin)",
  ],
  "released-site-050": [...smallSite, "update host (stdin)", "update image-trial (stdin)"],
  "released-results": [
    ...newImage,
    "delete storage-events ()",
    ...["seed", "host", "joiner-1"].map(
      (member) => `replace ${member} (image, labels[5], labels[6], volumes[1])`,
    ),
    `replace api-1 (envs[2], envs[3], envs[5], image, labels[5], labels[8], ${runTmpfs}, volumes)`,
    `replace cache-1 (envs[0], envs[1], image, labels[5], labels[7], ${runTmpfs}, volumes)`,
    stopsLater("db-1", "envs[0], envs[1], envs[3], image, labels[5], labels[7]"),
    // It takes the data in the image's VOLUME along.
    "create cache-1-preparation ()",
    ...["api-1", "db-1"].map((member) => `update ${member}-preparation (stdin)`),
    ...["api", "cache", "db"].flatMap(newWorkloadImage),
    ...["api-workload", "cache-workload", "db-workload", "image"].map(
      (image) => `update ${image}-handlers (stdin)`,
    ),
    "update api-templates (stdin)",
    "update api-workload-templates (stdin)",
    "update image-trial (stdin)",
  ],
  // The app and the job with an env file stay.
  "released-site-060": [
    ...newImage,
    ...newProxies,
    "replace web-proxy (image)",
    ...newScheduler,
    ...["seed", "api-1", "db-1", "report-1", "web-1"].map(
      (member) => `replace ${member} (image, labels[4], labels[5])`,
    ),
    ...["balancer-1", "balancer-2"].map(
      (member) => `replace ${member} (image, labels[4], labels[5], volumes)`,
    ),
    `replace balancer-image (build.buildArgs.SERF_IMAGE, ${balancerBuild}, name)`,
    "replace balancer-image-removal (stdin, triggers[0])",
    "create storage-private ()",
    "update host (stdin)",
    "update image-trial (stdin)",
    "update release (stdin)",
  ],
  "released-events": [
    ...newImage,
    ...["seed", "host", "joiner-1"].map(
      (member) => `replace ${member} (image, labels[5], labels[6])`,
    ),
    `replace api-1 (image, labels[5], labels[8], ${runTmpfs}, volumes)`,
    `replace cache-1 (image, labels[5], labels[7], ${runTmpfs}, volumes)`,
    stopsLater("db-1", "envs[3], image, labels[5], labels[7]"),
    ...["api", "cache", "db"].flatMap((group) => [
      ...newWorkloadImage(group),
      `update ${group}-1-preparation (stdin)`,
      `update ${group}-workload-handlers (stdin)`,
    ]),
    ...["agents-convergence", "convergence"].map((check) => `update ${check} (create, stdin)`),
    "update api-templates (stdin)",
    "update api-workload-templates (stdin)",
    "update image-handlers (stdin)",
    "update image-trial (stdin)",
  ],
  "released-site-070": [
    ...newImage,
    ...["seed", "api-1", "db-1", "balancer-1"].map(
      (member) => `replace ${member} (image, labels[4], labels[5])`,
    ),
    "replace balancer-image (build.buildArgs.SERF_IMAGE, name)",
    "replace balancer-image-removal (stdin, triggers[0])",
    "update convergence (create, stdin)",
    "update host (stdin)",
    "update release (stdin)",
  ],
  "released-rollouts": [
    ...newImage,
    ...["seed", "host", "joiner-1"].map(
      (member) => `replace ${member} (image, labels[5], labels[6])`,
    ),
    `replace api-1 (image, labels[5], labels[8], ${runTmpfs}, volumes)`,
    `replace cache-1 (image, labels[5], labels[7], ${runTmpfs}, volumes)`,
    stopsLater("db-1", "envs[3], image, labels[5], labels[7]"),
    ...["api", "cache", "db"].flatMap((group) => [
      ...newWorkloadImage(group),
      `update ${group}-1-preparation (stdin)`,
      `update ${group}-workload-handlers (stdin)`,
    ]),
    "update api-templates (stdin)",
    "update api-workload-templates (stdin)",
    "update image-handlers (stdin)",
    "update image-trial (stdin)",
  ],
  "released-site-080": [
    ...newImage,
    ...["seed", "api-1", "db-1", "balancer-1"].map(
      (member) => `replace ${member} (image, labels[4], labels[5])`,
    ),
    "replace balancer-image (build.buildArgs.SERF_IMAGE, name)",
    "replace balancer-image-removal (stdin, triggers[0])",
    "update host (stdin)",
    "update release (stdin)",
  ],
};

/**
 * The commands that run again after an upgrade from a version before 0.3.0. Any other would be a bug: the gossip key's
 * command, for example, would generate a new key.
 */
const again = [
  /^update convergence \(delete(, stdin)?\)$/,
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

/** These commands get their input in another form than in earlier versions, and run once more. */
const reformatted = [
  /^update ((agents-)?convergence|formation|events) \(stdin\)$/,
  // Up to format 9 the groups share a variable. The test checks that no member reloads for that.
  /^update (storage|joiners|hosts?-config)(-[ab])? \((environment.SERF_(CONFIGURATIONS|GROUPS|GROUP_\w+|ROSTER)(, )?)+\)$/,
  // The component gets the routing, for diffs.
  /^update release \(\)$/,
];

/** Up to format 10, a state does not record what its resources are. */
const resourceRecord = /^create resource-record \(\)$/;

/** Up to format 10, a member with a `preStopCommand` has no command that asks before a stop. Creating one runs nothing. */
const stopRequests = /^create [\w-]+-pre-stop \(\)$/;

/** Up to format 8, scripts do this work of the program. Deleting their commands runs nothing. */
const formerScripts = /^delete (process-limits(-[ab])?|roster) \(\)$/;

test.concurrent.for(recordedStacks)("%s changes only as listed", async (stack, { expect }) => {
  const upgrade = upgrades[stack];
  const preview = await (upgrade ? since030 : before030).preview(stack);
  const steps = changesOf(preview);
  expect(steps.length).toBeGreaterThan(10);
  const allowed = [
    ...reformatted,
    formerScripts,
    resourceRecord,
    stopRequests,
    ...(upgrade ? [] : again),
  ];
  const changes = steps
    .filter((step) => step !== "same" && !allowed.some((known) => known.test(step)))
    .toSorted();
  // The newest release has the current image until `imageLayout` is raised.
  const { resources } = readRecorded(stack).deployment;
  const isCurrent = resources.some(({ outputs }) => outputs?.["layout"] === imageLayout);
  const expected = (expectedChanges[stack] ?? []).filter(
    // Without an engine, the input of a preparation is always unknown.
    (change) => !isCurrent || change.endsWith("-preparation (stdin)"),
  );
  expect(changes).toEqual(expected.toSorted());
  const members = memberChanges(preview.steps!, new Map(), []);
  expect(members.filter(({ outcome }) => outcome === "reloads")).toEqual([]);
  if (upgrade === undefined || isCurrent) return;
  const review = textReview(preview, { stack });
  expect(review).toContain(upgrade);
  expect(review).toContain("the upgrade replaces every member once");
  expect(review).not.toContain("The handler");
  // The proxies and the scheduler are as in 0.7.0 and 0.8.0.
  if (!stack.includes("site") || /-0[78]0$/.test(stack)) return;
  expect(review).toContain("The proxy of db is replaced");
  expect(review.includes("The job scheduler is replaced")).toBe(stack === "released-site-060");
});

test("members of format 1 are not upgraded under maxUnavailable, and the advised value upgrades them", async ({
  expect,
}) => {
  const errorsOf = async (changes = {}) => {
    const { diagnostics = [] } = await since030.preview("released-groups", changes);
    return diagnostics.flatMap(({ severity, message }) => (severity === "error" ? message : []));
  };
  expect((await errorsOf()).join()).toMatch(/maxUnavailable is 1.*config set .*maxUnavailable all/);
  expect(await errorsOf({ maxUnavailable: "all" })).toEqual([]);
});

test("the upgrade neither closes an advertised workload's port nor leaves it open unasked", async ({
  expect,
}) => {
  const { groups } = readRecorded("released-rollouts").config as { groups: object };
  const { diagnostics = [] } = await since030.preview("released-rollouts", { groups });
  expect(diagnostics.map(({ message }) => message).join()).toMatch(
    /groups.db.workload.port is open to other machines.*groups.db.workload.advertisePort true/,
  );
});
