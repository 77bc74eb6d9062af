import { describe, expect, test } from "vitest";
import { assignAddresses, subnetFullError } from "../../../../../../lib/cluster/plan/members.ts";
import { addressOfIndex, planSubnet } from "../../../../../../lib/docker/subnet.ts";
import { randomNumbers } from "../../../../../support/random.ts";

const subnet = planSubnet("10.9.0.0/28")!;

function assign(names: string[], found: Record<string, string> = {}): Record<string, string> {
  return Object.fromEntries(assignAddresses(names, subnet, new Map(Object.entries(found))));
}

test("existing members keep their addresses until they have left, and new ones fill the gaps", () => {
  const found = { b: "10.9.0.3", d: "10.9.0.5", leaving: "10.9.0.6" };
  expect(Object.values(assign(["a", "b", "c", "d"], found))).toEqual([
    ...["10.9.0.4", "10.9.0.3", "10.9.0.7", "10.9.0.5"],
  ]);
});

test("an address of another subnet, or of the seed, is not kept", () => {
  const found = { a: "10.8.0.3", b: "10.9.0.2" };
  expect(assign(["a", "b"], found)).toEqual({ a: "10.9.0.3", b: "10.9.0.4" });
});

test("an address that several have belongs to the first of them, also if that one leaves", () => {
  const found = { "joiner-1": "10.9.0.3", "web-1": "10.9.0.3" };
  expect(assign(["web-1"], found)).toEqual({ "web-1": "10.9.0.4" });
  expect(assign(["web-1", "joiner-1"], found)).toEqual({
    "joiner-1": "10.9.0.3",
    "web-1": "10.9.0.4",
  });
});

test("the subnet is used up to its last address", () => {
  const names = Array.from({ length: subnet.capacity }, (_, index) => `m${index}`);
  expect(Object.values(assign(names)).at(-1)).toBe("10.9.0.13");
});

describe("a random walk over configurations", () => {
  /** Gives numbers from 0 to below a limit. */
  function numbers(seed: number): (limit: number) => number {
    const next = randomNumbers(seed);
    return (limit) => Math.floor(next() * limit);
  }

  /** Up to three groups, which together fit in the subnet. */
  function configuration(random: (limit: number) => number): string[] {
    const names = ["joiner", "web", "db"].flatMap((group) =>
      Array.from({ length: random(7) }, (_, index) => `${group}-${index + 1}`),
    );
    return names.slice(0, subnet.capacity);
  }

  /** The members on an engine and in the state after a deployment. */
  class Deployed {
    /** Who uses an address. */
    readonly inUse = new Map<string, string>();
    /** What the state records, also of containers that could not start. */
    recorded = new Map<string, string>();

    /** Creates the new members, and lets the others leave afterwards unless the deployment stops before that. */
    up(wanted: ReadonlyMap<string, string>, stopsAfter: number): void {
      const fresh = [...wanted].filter(([name]) => !this.runs(name));
      for (const [name, address] of fresh.slice(0, stopsAfter)) {
        expect(this.inUse.get(address), `${address} for ${name}`).toBeUndefined();
        this.inUse.set(address, name);
        this.recorded.set(name, address);
      }
      if (stopsAfter < fresh.length) return;
      for (const [address, name] of this.inUse) if (!wanted.has(name)) this.inUse.delete(address);
      this.recorded = new Map(wanted);
    }

    runs(name: string): boolean {
      return [...this.inUse.values()].includes(name);
    }
  }

  test("never reassigns an address that is in use, and never moves a remaining member", () => {
    for (let seed = 0; seed < 200; seed++) walk(numbers(seed));
  });

  function walk(random: (limit: number) => number): void {
    const deployed = new Deployed();
    for (let step = 0; step < 30; step++) {
      const before = new Map([...deployed.inUse].map(([address, name]) => [name, address]));
      const names = thatFit(configuration(random), deployed);
      const wanted = assignAddresses(names, subnet, deployed.recorded);
      expect(new Set(wanted.values()).size).toBe(names.length);
      for (const name of names.filter((name) => before.has(name))) {
        expect(wanted.get(name), name).toBe(before.get(name));
      }
      deployed.up(wanted, random(4) === 0 ? random(5) : Infinity);
    }
  }

  /** A configuration without the excess new members, as the error advises. */
  function thatFit(names: readonly string[], deployed: Deployed): string[] {
    const existing = new Set(deployed.inUse.values());
    const members = names.map((name) => ({ name }));
    const refusal = subnetFullError(members, subnet, deployed.recorded);
    const isFull = existing.union(new Set(names)).size > subnet.capacity;
    expect(refusal !== undefined, refusal).toBe(isFull);
    const most = /no more than (\d+) in this/.exec(refusal ?? "")?.[1] ?? Infinity;
    const added = names.filter((name) => !existing.has(name)).slice(0, Number(most));
    return names.filter((name) => existing.has(name) || added.includes(name));
  }

  test("a stack that is stuck with clashing addresses is freed by any configuration", () => {
    const random = numbers(1);
    for (let step = 0; step < 200; step++) {
      const deployed = new Deployed();
      const running = ["joiner-1", "joiner-2", "joiner-3"];
      deployed.up(assignAddresses(running, subnet, new Map()), Infinity);
      const stuck = ["web-1", "web-2"].map((name, index): [string, string] => [
        name,
        addressOfIndex(subnet, index + 1),
      ]);
      deployed.recorded = new Map([...deployed.recorded, ...stuck]);
      const names = configuration(random).slice(0, 8);
      const wanted = assignAddresses(names, subnet, deployed.recorded);
      for (const name of running.filter((name) => names.includes(name))) {
        expect(wanted.get(name)).toBe(deployed.recorded.get(name));
      }
      deployed.up(wanted, Infinity);
    }
  });
});

test("running out of addresses gives a one-line error that says what fits", () => {
  const running = Array.from({ length: 8 }, (_, index) => `joiner-${index + 1}`);
  const found = assignAddresses(running, subnet, new Map());
  const members = (count: number) =>
    Array.from({ length: count }, (_, index) => ({ name: `web-${index + 1}` }));
  expect(subnetFullError(members(3), subnet, found)).toBeUndefined();
  expect(subnetFullError(members(4), subnet, found)).toBe(
    "The configuration adds 4 members and takes out 8, which leave only after the new ones have joined, but subnet " +
      "10.9.0.0/28 has 3 free addresses. Add no more than 3 in this `up` and the others in the next one, or choose a " +
      "subnet of /27 or larger.",
  );
});
