import { expect, test } from "vitest";
import {
  asListed,
  memberNameOf,
  otherMembers,
  ownMembers,
  withOwnership,
} from "../../../../../lib/cluster/membership/own.ts";
import type { Member } from "../../../../../lib/serf/members.ts";
import { randomNumbers } from "../../../../support/random.ts";

const member = (name: string, status: Member["status"] = "alive"): Member => ({
  name,
  address: "192.0.2.10",
  status,
  tags: {},
});
const seed = { name: "serf-dev-seed", memberName: "serf-dev-seed.s111111" };

test("without advertise, every member but the guests is the stack's business", () => {
  const members = ["serf-dev-seed", "monitor-1", "stranger"].map((name) => member(name));
  const agents = [{ name: "serf-dev-seed" }];
  expect(ownMembers(members, agents, ["monitor-*"]).map(({ name }) => name)).toEqual([
    "serf-dev-seed",
    "stranger",
  ]);
  expect(otherMembers(members, agents)).toEqual([]);
  expect(withOwnership(members, agents)).toEqual(members);
});

test("an advertised member is managed under its container's name, and listed under its own", () => {
  const [own] = ownMembers([member(seed.memberName)], [seed]);
  expect(own!.name).toBe("serf-dev-seed");
  expect(asListed(own!)).toEqual({ ...member(seed.memberName), port: 7946 });
});

test("while a rolling change advertises the members, each counts under the name that its container has now", () => {
  const members = [
    member("serf-dev-seed", "left"),
    member(seed.memberName),
    member("serf-dev-web-1"),
    member("laptop"),
  ];
  const declared = { name: "serf-dev-web-1", memberName: "serf-dev-web-1.s111111" };
  const own = ownMembers(members, [declared, seed, { name: "serf-dev-web-1" }]);
  expect(own.map(({ name, status }) => `${name} ${status}`)).toEqual([
    "serf-dev-seed alive",
    "serf-dev-web-1 alive",
  ]);
});

test("a stack manages exactly the members with its suffix, whatever the others are called", () => {
  const random = randomNumbers(3);
  const some = <T>(items: readonly T[]) => items.filter(() => random() < 0.5);
  const names = ["serf-dev-web-1", "serf-dev-web-2", "serf-dev-2-web-1", "serf-dev-host"];
  const all = [seed.name, ...names].flatMap((name) =>
    ["", ".s111111", ".s222222", ".s111111.x"].map((suffix) => name + suffix),
  );
  for (let round = 0; round < 200; round++) {
    const agents = [seed, ...some(names).map((name) => ({ name, memberName: `${name}.s111111` }))];
    const members = some(all).map((name) => member(name, random() < 0.5 ? "alive" : "failed"));
    const listed = members.map(({ name }) => name);
    const isOwn = (name: string) => name.endsWith(".s111111");
    expect(ownMembers(members, agents).map(memberNameOf).sort()).toEqual(
      listed.filter(isOwn).sort(),
    );
    expect(otherMembers(members, agents).map(({ name }) => name)).toEqual(
      listed.filter((name) => !isOwn(name)),
    );
  }
});

test("another stack's member is listed until it has left", () => {
  const statuses = ["alive", "leaving", "failed", "left"] as const;
  const members = statuses.map((status) => member(status, status));
  expect(otherMembers(members, [seed]).map(({ name }) => name)).toEqual(statuses.slice(0, 3));
});
