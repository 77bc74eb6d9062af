import { expect, test } from "vitest";
import { projectWith } from "../support/stack.ts";

// `test/unit/policy/verdicts.test.ts` compares first previews with deployed stacks. Only the real providers show which
// values a first preview does not know. It needs no engine.

const stack = "e2e-policies-new";
const project = projectWith({ [stack]: {} }, { isUp: false });

test("a new stack is refused without encryption, and for none of the values that are not known yet", async () => {
  project.writeImage("site", []);
  project.configure(stack, {
    advertise: "192.0.2.10",
    encryptGossip: false,
    tags: { auth: "oidc" },
    groups: {
      site: { count: 1, app: { build: "./site", port: 8000, ports: ["18222:8000"] } },
      job: { count: 1, app: { image: "site:1", schedule: "0 3 * * *" } },
      web: { count: 1, workload: { image: "site:1" } },
    },
    balancer: { port: 18223 },
  });
  const output = await project.exit(1, "preview", "--offline", "--summary", "--stack", stack);
  expect(output.match(/^CAUTION: [a-z-]+( \(.*?\))?: .*$/gm)).toEqual([
    "CAUTION: encrypted-gossip (host-config, joiners, storage): stdin has no gossipKey: encryptGossip must be true, but is false.",
  ]);
});
