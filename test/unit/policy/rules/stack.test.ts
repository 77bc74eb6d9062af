import { expect, test } from "vitest";
import { hostAgentType } from "../../../../lib/naming/resourceTypes.ts";
import { unknownValue } from "../../../../policy/rules/rule.ts";
import { memberLimit, neighbourTable, protection } from "../../../../policy/rules/stack.ts";
import { appService, container, labelled, resource, service } from "../../support/resources.ts";

/** A stack with the host agent as a process and others in containers. */
function members(count: number) {
  const host = resource(hostAgentType, "host");
  const writer = container({ labels: labelled() }, { urn: "writer" });
  return [host, writer, ...Array.from({ length: count - 1 }, () => container())];
}

test("as many members as allowed, in containers and as a process", () => {
  expect(memberLimit.check(members(5), { maxMembers: 5 })).toEqual([]);
  expect(memberLimit.check(members(6), { maxMembers: 5 })).toEqual([
    { message: "The stack must have at most 5 members, but has 6." },
  ]);
});

test("by default as many as the settings allow", () => {
  expect(memberLimit.check(members(1002), {})).toEqual([]);
  expect(memberLimit.check(members(1003), {})).toHaveLength(1);
});

test("by default as many as the kernel's default neighbour table supports", () => {
  expect(neighbourTable.check(members(32), {})).toEqual([]);
  const [violation] = neighbourTable.check(members(33), {});
  expect(violation!.message).toContain(
    "33 members, which need 1056 entries, but the table has 1024",
  );
});

test("a larger table supports more, whether the stack or someone else enlarges it", () => {
  expect(neighbourTable.check(members(33), { entries: 2048 })).toEqual([]);
  const table = resource("serf:cluster:NeighbourTable", "table", { entries: 1056 });
  expect(neighbourTable.check([...members(33), table], {})).toEqual([]);
  expect(neighbourTable.check([...members(34), table], {})).toHaveLength(1);
});

test("of several engines, the one with the most members counts", () => {
  const on = (engine: string, count: number) =>
    Array.from({ length: count }, () =>
      container({ labels: labelled({ "serf.role": "joiner", "serf.engine": engine }) }),
    );
  expect(neighbourTable.check([...on("a", 16), ...on("b", 17)], {})).toEqual([]);
  expect(neighbourTable.check([...on("a", 20), ...on("b", 30)], {})).toEqual([
    {
      message:
        "The engine b has 30 of 50 members, which need 1470 entries, but the table has 1024. Enlarge it there, and set " +
        "`entries` of this policy to its size.",
    },
  ]);
});

test("a service has as many members as replicas, one if only the Swarm knows", () => {
  const modes = [{ replicated: { replicas: 4 } }, { replicated: {} }, { global: true }, undefined];
  const services = modes.map((mode) => service({ mode }));
  expect(memberLimit.check(services, { maxMembers: 7 })).toEqual([]);
  expect(memberLimit.check(services, { maxMembers: 6 })).toEqual([
    { message: "The stack must have at most 6 members, but has 7." },
  ]);
});

test("a number of replicas that the preview does not know is no pass", () => {
  const unknown = service({ mode: { replicated: { replicas: unknownValue } } });
  expect(memberLimit.check([unknown], {})).toMatchObject([{ urn: unknown.urn }]);
});

test("the tasks of an app's service are no members", () => {
  const mode = { replicated: { replicas: 4 } };
  const services = [service({ mode }), appService({ mode })];
  expect(memberLimit.check(services, { maxMembers: 4 })).toEqual([]);
});

test("the neighbour tables of Swarm nodes are not checked", () => {
  const one = service({ mode: { replicated: { replicas: 1000 } } });
  expect(neighbourTable.check([one], {})).toEqual([]);
});

test("a stack is protected if one of its resources is protected, and not otherwise", () => {
  const guard = (isProtected: boolean) =>
    resource("serf:cluster:Protection", "protection", {}, { isProtected });
  expect(protection.check([guard(true)], {})).toEqual([]);
  expect(protection.check([guard(false), container({}, { isProtected: true })], {})).toEqual([
    { message: "protect must be true, but is false." },
  ]);
});
