/**
 * Records, without an engine, the previews on which the unit tests of reviews are based: README.md says how. The unit
 * tests check what a review says about a preview, so only the fields that a review reads are kept.
 */
import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { format } from "prettier";
import {
  appLabel,
  appRole,
  groupLabel,
  labelsIn,
  roleLabel,
} from "../../../../lib/naming/labels.ts";
import { containerType, hostAgentType, serviceType } from "../../../../lib/naming/resourceTypes.ts";
import { changedPaths, isResource, type PreviewStep } from "../../../../lib/review/preview.ts";
import { Offline } from "./offline.ts";

const folder = "test/unit/lib/review/previews";
const limits = { memory: 96 };

const web = { build: "./examples/web", port: 8000, check: "/", stopTimeout: 5 };

const rebuilt = { context: web.build, args: { VERSION: "2" } };

/** An app and a database whose images are rebuilt, and an app with a pulled image and a migration. */
const changedApps = {
  web: { count: 2, app: { ...web, build: rebuilt } },
  blog: { count: 1, app: { image: "blog:2", port: 8000, path: "/blog", release: ["migrate"] } },
  db: { count: 1, app: { build: rebuilt, stopTimeout: 5, volumes: { data: "/data" } } },
};

/** The changes of the configuration, by the names of the previews. */
const changes = {
  "released-container": {
    none: {},
    grow: { joiners: 3 },
    shrink: { joiners: 0 },
    limits: { limits },
    tags: { tags: { rack: "a7" } },
    rotate: { keyRotation: 1 },
    port: { gossipPort: 17_950 },
    subnet: { subnet: "172.31.0.0/24" },
    fault: { joiners: "many" },
  },
  "released-groups": { rolling: { joiners: 2, limits, maxUnavailable: 2 } },
  "released-apps": { apps: { groups: changedApps } },
  "released-services": {
    "swarm-scale": { joiners: 6 },
    "swarm-groups": { groups: { core: 3 } },
    "swarm-tags": { groups: { web: { count: 1, tags: { rack: "b8" } } } },
    "swarm-rotate": { keyRotation: 1 },
    "swarm-rolling": { joiners: 3, limits, maxUnavailable: 1 },
    "swarm-pace": { maxUnavailable: 1 },
  },
} as const;

/** The only fields that a review uses from an unchanged resource. */
const members = [containerType, serviceType, hostAgentType];

/** What a review reads of a resource. */
function shortened({ type, inputs = {} }: NonNullable<PreviewStep["newState"]>) {
  const { name, image, memory, mode, updateConfig, labels, environment, volumes } =
    inputs as Inputs;
  const read = [...labelsIn(labels)].flatMap(([label, value]) =>
    [roleLabel, groupLabel, appLabel].includes(label) ? [{ label, value }] : [],
  );
  const replicas = mode?.replicated?.replicas;
  const kept = {
    name,
    image,
    memory,
    labels: read.length > 0 ? read : undefined,
    volumes: labelsIn(labels).get(roleLabel) === appRole ? volumes : undefined,
    mode: mode && (replicas === undefined ? { global: true } : { replicated: { replicas } }),
    updateConfig: updateConfig && { parallelism: updateConfig.parallelism },
    environment: environment?.["SERF_CONFIGURATIONS"] && environment,
  };
  return { type, inputs: type === hostAgentType ? inputs : kept };
}

interface Inputs {
  readonly name?: string;
  readonly image?: string;
  readonly memory?: number;
  readonly mode?: { readonly replicated?: { readonly replicas: number } };
  readonly updateConfig?: { readonly parallelism: number };
  readonly labels?: unknown;
  readonly volumes?: unknown;
  readonly environment?: Readonly<Record<string, string>>;
}

function shortenedStep({ op, urn, oldState, newState, ...why }: PreviewStep) {
  const paths = changedPaths(why as PreviewStep).map((path) => [path, {}]);
  return {
    op,
    urn,
    ...(op !== "same" && { oldState: oldState && shortened(oldState) }),
    newState: newState && shortened(newState),
    ...(paths.length > 0 && { detailedDiff: Object.fromEntries(paths) as object }),
  };
}

const offline = new Offline();
try {
  for (const file of readdirSync(folder)) rmSync(join(folder, file));
  for (const [stack, previews] of Object.entries(changes)) {
    const whatOf = (step: PreviewStep) => [step.op, step.urn, ...changedPaths(step)].join(" ");
    // What any later version changes in a stack of the released one.
    const always = new Set((await offline.preview(stack)).steps?.map(whatOf));
    for (const [name, change] of Object.entries<object>(previews)) {
      const { steps = [], diagnostics } = await offline.preview(stack, change);
      const isRead = (step: PreviewStep) =>
        members.some((type) => step.urn.includes(type)) ||
        (step.op !== "same" && isResource(step) && !always.has(whatOf(step)));
      const errors = diagnostics?.filter(({ severity }) => severity === "error") ?? [];
      const preview = {
        steps: steps.filter(isRead).map(shortenedStep),
        ...(errors.length > 0 && { diagnostics: errors }),
      };
      const text = await format(JSON.stringify(preview), { parser: "json", printWidth: 100 });
      writeFileSync(join(folder, `${name}.json`), text);
      console.log(name);
    }
  }
} finally {
  await offline.project.remove();
}
