import { describe, expect, test } from "vitest";
import type { PreviewStep } from "../../../../lib/review/preview.ts";
import { serviceSummary } from "../../../../lib/review/services.ts";
import { serviceChanges } from "../../../../lib/review/services.ts";

type Step = Pick<PreviewStep, "op" | "detailedDiff" | "diffReasons">;

interface Size {
  readonly before?: number | undefined;
  readonly after?: number | undefined;
  readonly parallelism?: number;
}

const service = (name: string, step: Step, size: Size = { before: 3, after: 3 }): PreviewStep => {
  const state = (replicas: number | undefined) => ({
    type: "docker:index/service:Service",
    inputs: {
      name,
      mode: replicas === undefined ? { global: true } : { replicated: { replicas } },
      updateConfig: { parallelism: size.parallelism ?? 0 },
    },
  });
  return {
    ...step,
    urn: `urn:pulumi:fleet::serf::serf:swarm:AgentService$docker:index/service:Service::${name}`,
    ...(step.op !== "create" && { oldState: state(size.before) }),
    ...(step.op !== "delete" && { newState: state(size.after) }),
  };
};
const update = (...paths: string[]): Step => ({
  op: "update",
  detailedDiff: Object.fromEntries(paths.map((path) => [path, {}])),
});
const same: Step = { op: "same" };
const summary = (...steps: PreviewStep[]) => serviceSummary(steps)!;

describe("a change of a property", () => {
  test.each([
    ["labels[0].value", "updated", "a new configuration"],
    ["updateConfig.parallelism", "updated", "a new configuration"],
    ["auth", "updated", "another registry login"],
    ["mode.replicated.replicas", "updated", "another count"],
    ["taskSpec.containerSpec.image", "restarted", "a new image"],
    ["taskSpec.containerSpec.labels[2].value", "restarted", "a new configuration"],
    ["taskSpec.resources.limits.memoryBytes", "restarted", "other limits"],
    ["taskSpec", "restarted", "a new configuration"],
    ["endpointSpec.mode", "restarted", "other ports"],
  ])("%s: the service is %s for %s", (path, outcome, reason) => {
    expect(serviceChanges([service("web", update(path))])).toMatchObject([
      { outcome, reasons: [reason] },
    ]);
  });

  test("is found where Pulumi gives no details", () => {
    const step = { op: "update", detailedDiff: null, diffReasons: ["labels", "taskSpec"] };
    expect(serviceChanges([service("web", step)])).toMatchObject([
      { outcome: "restarted", reasons: ["a new configuration"] },
    ]);
  });
});

test("a stack without services has no such summary", () => {
  expect(serviceSummary([])).toBe(undefined);
});

describe("members that are down at the same time", () => {
  const image = update("taskSpec.containerSpec.image");

  test("are those of a service whose tasks are replaced at once", () => {
    expect(summary(service("web", image), service("db", same)).warnings).toEqual([
      "All members of service web are down at the same time. A number in `maxUnavailable` lets Swarm replace them a few at a time.",
    ]);
  });

  test("are not those of a service that has a limit", () => {
    const size = { before: 3, after: 3, parallelism: 1 };
    expect(summary(service("web", image, size)).warnings).toEqual([]);
  });

  test("are more than one", () => {
    const seed = service("seed", image, { before: 1, after: 1 });
    expect(summary(seed).warnings).toEqual([]);
    const host = service("host", image, { before: undefined, after: undefined });
    expect(summary(host, service("db", same)).warnings).toHaveLength(1);
  });
});

test("services with different limits are listed separately", () => {
  const image = update("taskSpec.containerSpec.image");
  const limited = (name: string, parallelism: number) =>
    service(name, image, { before: 9, after: 9, parallelism });
  expect(summary(limited("a", 1), limited("b", 2), limited("c", 2)).verdict).toBe(
    "The tasks of service a are replaced, at most 1 at a time; " +
      "the tasks of 2 services are replaced, at most 2 at a time in each.",
  );
});

test("services that are created, scaled or reconfigured restart no members", () => {
  const verdictOf = (...steps: PreviewStep[]) => summary(...steps).verdict;
  const create: Step = { op: "create" };
  const global = { before: undefined, after: undefined };
  expect(verdictOf(service("web", same))).toBe("No service is touched.");
  expect(verdictOf(service("web", create), service("host", create, global))).toBe(
    "2 services are created with 3 members and one on each node.",
  );
  const scaled = service("web", update("mode.replicated.replicas"), { before: 2, after: 6 });
  expect(verdictOf(scaled, service("db", same))).toBe(
    "Service web is scaled from 2 to 6; no other service is touched; nobody is restarted.",
  );
  const pace = update("updateConfig.parallelism");
  expect(verdictOf(service("web", pace), service("db", pace))).toBe(
    "2 services are updated; nobody is restarted.",
  );
});

test("the destruction of a cluster is reported once", () => {
  const gone = (name: string) => service(name, { op: "delete" });
  expect(summary(gone("a"), gone("b")).warnings).toEqual([
    "All services are deleted: the cluster is removed.",
  ]);
});

test("several services are counted, and their list is truncated", () => {
  const named = (step: Step, size?: Size) =>
    Array.from({ length: 120 }, (_, index) => service(`web-${index}`, step, size));
  expect(summary(service("db", same), ...named({ op: "delete" })).warnings).toEqual([
    "120 services are deleted with 360 members.",
  ]);
  const scaled = summary(
    ...named(update("mode.replicated.replicas"), { before: 2, after: 3, parallelism: 1 }),
  );
  expect(scaled.verdict).toBe(
    "120 services are scaled from 240 to 360 members in all; nobody is restarted.",
  );
  expect(scaled.table).toHaveLength(102);
  expect(scaled.table.at(-1)).toEqual(["… and 20 more", "", "", ""]);
});

test("a replaced service has all its members down", () => {
  const { verdict, warnings } = summary(service("web", { op: "replace" }));
  expect(verdict).toContain("taken down and created again");
  expect(warnings).toEqual(["All members are down at the same time."]);
});
