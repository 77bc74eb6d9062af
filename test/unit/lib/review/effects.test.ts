import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { commentOf, parseReview } from "../../../../github/support/review.ts";
import { containerType, networkType, volumeType } from "../../../../lib/naming/resourceTypes.ts";
import type { Fact } from "../../../../lib/review/facts.ts";
import { markdownReview, textReview } from "../../../../lib/review/markdown.ts";
import type { Preview, PreviewStep } from "../../../../lib/review/preview.ts";
import { randomNumbers } from "../../../support/random.ts";
import {
  type Config,
  deployed,
  type DeployedStack,
  previewOf as previewOnMocks,
} from "../../support/review.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

const options = { stack: "test" };
const reviewOf = (preview: Preview) => textReview(preview, options);
const verdictOf = (preview: Preview) => reviewOf(preview).split("\n")[0]!;

/** The mocks run no release, so all their instances would count as unreleased. */
async function previewOf(stack: DeployedStack, config: Config): Promise<Preview> {
  const { facts = [], ...preview } = await previewOnMocks(stack, config);
  return { ...preview, facts: facts.filter(({ kind }) => kind !== "unreleased") };
}

/** A step of a resource that a user has added to `index.ts`. */
function own(op: string, name: string, type = containerType): PreviewStep {
  const state = { type, inputs: { name } };
  return {
    op,
    urn: `urn:pulumi:test::serf::${type}::${name}`,
    ...(op !== "create" && { oldState: state }),
    ...(op !== "delete" && { newState: state }),
  };
}

const group = (kind: string, program: object, count = 1) => ({ count, [kind]: program });
const web = { image: "web:1", port: 8000 };
const db = { image: "db:1", volumes: { data: "/data" } };
const job = { image: "report:1", schedule: "@daily" };

function workloadWith(template: string) {
  const source = join(temporaryFolder(), "template");
  writeFileSync(source, template);
  return { image: "lb:1", templates: { "/a.cfg": { source, reload: "SIGHUP" } } };
}

function site(): Config & { readonly groups: Config } {
  const groups = {
    web: group("app", web, 2),
    db: group("app", db, 2),
    report: group("app", job),
    lb: group("workload", workloadWith("first")),
  };
  return { joiners: 1, hostAgent: false, groups, balancer: { port: 8080 } };
}

interface Edit {
  readonly groups?: Config;
  readonly settings?: Config;
  readonly steps?: readonly PreviewStep[];
}

/** For each part of the site, its edits with the verdicts that they get by themselves. */
function editsByPart(): (readonly [Edit, string])[][] {
  const untouched = "No member is touched.";
  const of = (name: string, value: unknown) => ({ groups: { [name]: value } });
  const hello = (op: string, predicate: string) =>
    [{ steps: [own(op, "hello")] }, `Your own resource hello ${predicate}. ${untouched}`] as const;
  return [
    [
      [of("web", group("app", { ...web, image: "web:2" }, 2)), "The app web gets a new version."],
      [of("web", group("app", { ...web, user: "7" }, 2)), "The app web is redeployed."],
      [of("web", group("app", web, 3)), "The app web is scaled up."],
    ],
    [
      [of("db", undefined), "The app db is removed."],
      [of("db", group("app", db)), "The app db is scaled down."],
    ],
    [
      [of("report", undefined), "The job report is removed."],
      [of("report", group("app", { ...job, image: "b" })), "The job report gets a new version."],
      [
        of("report", group("app", { ...job, schedule: "@hourly" })),
        "The job report is redeployed.",
      ],
    ],
    [
      [of("lb", group("workload", workloadWith("second"))), "The workload lb gets new templates."],
      [of("lb", 1), "The workload lb is removed."],
    ],
    [[of("mail", group("app", { image: "mail:1" })), "The app mail is added."]],
    [
      [{ settings: { balancer: undefined } }, "The balancer is removed."],
      [{ settings: { balancer: { port: 8081 } } }, "The balancer is redeployed."],
      [
        { settings: { balancer: { port: 8080, maintenance: true } } },
        "The balancer is reconfigured.",
      ],
    ],
    [
      hello("create", "is created"),
      hello("update", "changes"),
      hello("replace", "is replaced"),
      hello("delete", "is deleted"),
    ],
  ];
}

test("the verdict of any change says what happens, and fits into a comment", async () => {
  const config = site();
  const stack = await deployed(config);
  const verdictAfter = async (edits: readonly Edit[]) => {
    const merged = (parts: (Config | undefined)[]) => Object.assign({}, ...parts) as Config;
    const groups = merged([config.groups, ...edits.map((edit) => edit.groups)]);
    const settings = merged([config, ...edits.map((edit) => edit.settings), { groups }]);
    const { steps = [], ...rest } = await previewOf(stack, settings);
    return verdictOf({ ...rest, steps: [...steps, ...edits.flatMap((edit) => edit.steps ?? [])] });
  };
  expect(await verdictAfter([])).toBe("Nothing changes.");
  const parts = editsByPart();
  for (const [edit, start] of parts.flat())
    expect((await verdictAfter([edit])).slice(0, start.length)).toBe(start);

  const random = randomNumbers(1);
  const pick = <T>(items: readonly T[]) => items[Math.floor(random() * items.length)]!;
  for (let round = 0; round < 10; round++) {
    const first = pick(parts);
    const chosen = parts.filter((part) => part === first || random() < round / 8).map(pick);
    const verdict = await verdictAfter(chosen.map(([edit]) => edit));
    const sentences = chosen.map(([, start]) => start.replace(/(?<=\.) .*/, ""));
    const unsaid = sentences.filter((sentence) => !verdict.includes(sentence));
    expect(verdict.length, verdict).toBeLessThanOrEqual(300);
    if (sentences.join(" ").length > 160) expect(verdict).toContain("There are more changes.");
    else expect(unsaid, verdict).toEqual([]);
    expect(unsaid.join(" "), verdict).not.toMatch(/removed|deleted/);
  }
}, 300_000);

test("a change that touches no program is named by its setting, or else by its resource", async () => {
  const preview = await previewOf(await deployed({}), { ttl: "8h" });
  expect(verdictOf(preview)).toBe("The setting ttl changes. No member is touched.");
  const steps = preview.steps!.filter(({ op }) => op === "same");
  // This resource belongs to no component, like those of a user.
  const cleanup = steps.find(({ urn }) => urn.endsWith("::cleanup"))!;
  for (const op of ["update", "replace"]) {
    expect(verdictOf({ steps: [...steps, { ...cleanup, op }] })).toBe(
      "The resource cleanup changes. No member is touched.",
    );
  }
  expect(verdictOf({ steps: [...steps, own("read", "shared")] })).toBe("Nothing changes.");
});

test("an instance that a failed `up` has not released is a change", async () => {
  const config = { groups: { web: group("app", web) } };
  const preview = await previewOnMocks(await deployed(config), config);
  expect(verdictOf(preview)).toBe("The app web is redeployed. No member is touched.");
});

const inSwarm = { registry: "registry.example/serf", gossipPort: "auto", rpcPort: "auto" };
const engines = ["a", "b"].map((name) => ({ name, host: `tcp://${name}.example:2375` }));

test.for([
  ["one engine", {}],
  ["several engines", { ...inSwarm, engines }],
  ["services", { ...inSwarm, swarm: "services" }],
] as const)(
  "with %s, no part of the cluster passes for a user's resource",
  async ([, topology]) => {
    const balancer = { port: 8080, address: "0.0.0.0" };
    const withImage = (image: string) => ({
      ...topology,
      balancer,
      groups: { web: group("app", { ...web, image }, 2) },
    });
    const stack = await deployed(withImage("web:1"));
    const created = await previewOf({ declared: [], state: [] }, withImage("web:1"));
    expect(verdictOf(created)).toMatch(/^(The (app web|balancer) is added\. )+[^.]*\.$/);
    expect(verdictOf(await previewOf(stack, withImage("web:1")))).toBe("Nothing changes.");
    expect(verdictOf(await previewOf(stack, withImage("web:2")))).toMatch(
      /^The app web gets a new version\. No (member|service) is touched\.$/,
    );
  },
);

test("names are inert and short, and many are counted", () => {
  const names = ["**@all** [a](b)", "x".repeat(500), "y", "z1", "z2"];
  expect(verdictOf({ steps: names.map((name) => own("delete", name)) })).toBe(
    `Your own resources ???all????a??b?, ${"x".repeat(36)}…, y and 2 more are deleted. There are no members.`,
  );
});

test("a user's network takes no member with it, and a user's volume has data", () => {
  const steps = [own("replace", "front", networkType), own("delete", "uploads", volumeType)];
  expect(reviewOf({ steps }).match(/^CAUTION.*/gm)).toEqual([
    "CAUTION: The volume uploads is deleted, with its data.",
  ]);
});

test.for(["app", "workload"])("removing a database's %s is a caution", async (kind) => {
  const stack = await deployed({ joiners: 0, groups: { db: group(kind, db, 3) } });
  const commentAfter = async (groups: Config) => {
    const preview = await previewOf(stack, { joiners: 0, groups });
    const reviews = ["dev", "prod"].map((name) =>
      parseReview(markdownReview(preview, { ...options, stack: name }), name),
    );
    const parts = { reviews, writtenFor: undefined, commit: undefined, runUrl: undefined };
    return /^- `prod`: (.*)/m.exec(commentOf(parts))![1];
  };
  const kept = "That data stays on the engine, and is attached again if you revert this change.";
  const removed = `**Caution: The ${kind} db is removed, and its data goes offline. ${kept}**`;
  expect(await commentAfter({})).toBe(
    `The ${kind} db is removed. 3 members leave, no other member is touched. ${removed}`,
  );
  expect(await commentAfter({ db: 3 })).toContain(removed);
  expect(await commentAfter({ db: group(kind, db, 2) })).toContain(
    `**Caution: The ${kind} db loses 1 of 3 instances, whose data goes offline. ${kept}**`,
  );
  const otherKind = kind === "app" ? "workload" : "app";
  expect(await commentAfter({ db: group(otherKind, db, 3) })).not.toContain("offline");
});

test.for([
  ["no data", {}, false],
  ["a shared volume", { sharedVolumes: { data: "/data" } }, true],
  ["a host folder", { hostFolders: { "/data": "/srv/data" } }, true],
] as const)("an app with %s leaves data behind only as a whole", async ([, data, hasData]) => {
  const counting = (count: number) => ({
    groups: { web: group("app", { ...web, ...data }, count) },
  });
  const stack = await deployed(counting(2));
  expect(reviewOf(await previewOf(stack, counting(1)))).not.toContain("CAUTION");
  expect(reviewOf(await previewOf(stack, {})).includes("CAUTION")).toBe(hasData);
});

test("with engines, the review tells of a new gossip key", async () => {
  const keyOf = (byte: number) => Buffer.alloc(32, byte).toString("base64");
  const config = {
    engines: ["a", "b"].map((name) => ({ name, host: `tcp://${name}.example:2375` })),
    registry: "registry.example:5000/serf",
    gossipPort: "auto",
    rpcPort: "auto",
  };
  const stack = await deployed({ ...config, gossipKey: keyOf(1) });
  const rotated = await previewOf(stack, { ...config, gossipKey: keyOf(2) });
  expect(verdictOf(rotated)).toContain("The gossip key rotates.");
});

test("with engines, the review warns that the agents' data on a removed engine is deleted", async () => {
  const on = (...names: string[]) => ({
    engines: names.map((name) => ({ name, host: `tcp://${name}.example:2375` })),
    registry: "registry.example:5000/serf",
    gossipPort: "auto",
    rpcPort: "auto",
  });
  const review = reviewOf(await previewOf(await deployed(on("a", "b")), on("a")));
  expect(review).toContain(
    "The volume serf-test-data-b is deleted, with the data that the agents keep.",
  );
});

test("what members lack is announced although no setting has changed", async () => {
  const config = { joiners: 2, hostAgent: false };
  const { facts = [], ...preview } = await previewOf(await deployed(config), config);
  const withFact = (fact: Fact) => ({ ...preview, facts: [...facts, fact] });
  const member = { kind: "difference", member: "serf-test-joiner-1", group: "joiner" } as const;
  const hotfix = withFact({ ...member, key: "events", event: "deploy", reason: "it has a hotfix" });
  expect(verdictOf(hotfix)).toContain("The event deploy rolls out. 1 member reloads");
  expect(reviewOf(hotfix)).toMatch(/joiner-1 +runs the events .*it has a hotfix/);
  expect(verdictOf(withFact({ kind: "driftedFiles", names: ["joiner.events"] }))).toContain(
    "The file joiner.events is restored. No member is touched.",
  );
});
