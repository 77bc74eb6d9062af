import { test } from "vitest";
import { localEtcd } from "./stack.ts";
import { type Step, steps } from "./steps.ts";

// The etcd example under a client that never stops writing. The tests run in order.
// test/live/swarm/etcd.test.ts has the failures of hosts and engines, a destroy, and backups.

const etcd = localEtcd("e2e-etcd");

const scenario: Step[] = [
  "a change between 3 and 5 members",
  "a change between 3 and 5 members",
  "a broken version and its rollback",
  "a killed leader",
  "the loss of the first member's data while the others are down",
  // The two members return with the data that they had when they were removed.
  "a change between 3 and 5 members",
  "a change between 3 and 5 members",
  // It would cost the quorum if etcd still counted five members.
  "a rolling change whose members need 45 s to start",
];

test.each(scenario)("every acknowledged write is there after %s", async (step) => {
  await steps[step](etcd);
  await etcd.expectIntact();
});

test("a preview shows no changes", () => etcd.project.expectNoChange(etcd.name));
