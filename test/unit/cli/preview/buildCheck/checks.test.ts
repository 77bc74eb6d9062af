// That the build check runs every check of an `up`. The checks themselves have their own tests.
import { beforeEach, expect, test, vi } from "vitest";
import { parseStack } from "../../../../../cli/import/importedStack.ts";
import { checkGroup, NotChecked } from "../../../../../cli/preview/buildCheck/images.ts";
import { findStartErrors } from "../../../../../lib/cluster/containers/startCheck.ts";
import { checkHandlers } from "../../../../../lib/cluster/imageChecks/handlerCheck.ts";
import { checkTemplates } from "../../../../../lib/cluster/templates/check.ts";
import { buildMemberImage } from "../../../../../lib/cluster/workloads/build.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import { namesOf } from "../../../../../lib/naming/names.ts";
import { FakeEngine, startable } from "../../../support/fakeEngine.ts";

vi.mock(import("../../../../../lib/cluster/workloads/build.ts"));
vi.mock(import("../../../../../lib/cluster/containers/startCheck.ts"), { spy: true });
vi.mock(import("../../../../../lib/cluster/imageChecks/handlerCheck.ts"), { spy: true });
vi.mock(import("../../../../../lib/cluster/templates/check.ts"), { spy: true });

beforeEach(() => {
  vi.mocked(findStartErrors).mockResolvedValue([]);
  vi.mocked(checkHandlers).mockResolvedValue();
  vi.mocked(checkTemplates).mockResolvedValue();
});

const image = "shop:1";
const templates = { "/etc/peers": { source: "examples/nginx/web.conf.tmpl" } };
const kinds = { joiner: {}, app: { app: { image } }, workload: { workload: { image, templates } } };
const failures = {
  handlers: () => vi.mocked(checkHandlers).mockRejectedValue(new Error("it fails")),
  start: () => vi.mocked(findStartErrors).mockResolvedValue(["it fails"]),
  templates: () => vi.mocked(checkTemplates).mockRejectedValue(new Error("it fails")),
};

const ownHandler = { handlerFolder: "examples/etcd", handlers: { "start-etcd": "user" } };

function check(kind: keyof typeof kinds, others: object = ownHandler): Promise<void> {
  const engine = new FakeEngine();
  engine.addImage(image, startable);
  const settings = parseStack("check", {
    settings: {
      groups: { web: { count: 1, ...kinds[kind] } },
      ...others,
    },
    secrets: new Map(),
  });
  const context = {
    engine,
    settings,
    fallbacks: { builderImage: undefined, runtimeImage: undefined },
    names: namesOf("serf", "check"),
    labels: labelsOf("serf", "check"),
  };
  return checkGroup(
    context,
    settings.groups.find(({ name }) => name === "web")!,
  );
}

test.for([
  ["joiner", "handlers"],
  ["app", "handlers"],
  ["app", "start"],
  ["workload", "handlers"],
  ["workload", "start"],
  ["workload", "templates"],
] as const)("a group with a %s fails if the check of its %s does", async ([kind, failure]) => {
  await check(kind);
  failures[failure]();
  const error = await check(kind).catch((caught: unknown) => caught);
  expect(error).toMatchObject({ message: "it fails" });
  expect(error).not.toBeInstanceOf(NotChecked);
});

test.for([
  ["joiner", {}, false],
  ["app", {}, false],
  ["app", ownHandler, true],
  ["joiner", { runtimeImage: "alpine" }, true],
  ["joiner", { builderImage: "mirror/golang" }, true],
  ["workload", {}, true],
] as const)("for a %s with %j, Serf is compiled: %s", async ([kind, others, isCompiled]) => {
  vi.mocked(buildMemberImage).mockClear();
  await check(kind, others);
  const builds = vi.mocked(buildMemberImage).mock.calls;
  expect(builds.some(([, { buildArgs }]) => "SERF_VERSION" in buildArgs)).toBe(isCompiled);
});
