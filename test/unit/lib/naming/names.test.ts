import { describe, expect, test } from "vitest";
import { isStackName, namesOf } from "../../../../lib/naming/names.ts";

describe("names", () => {
  test("differ between stacks and never by anything else", () => {
    expect(namesOf("serf", "dev")).toEqual({
      prefix: "serf-dev",
      network: "serf-dev",
      ownership: "serf-dev-lease",
      volumes: { config: "serf-dev-config", data: "serf-dev-data" },
      seed: "serf-dev-seed",
      host: "serf-dev-host",
      scheduler: "serf-dev-clock",
      hostAgentDir: ".serf/host/dev",
    });
  });

  test("of stacks have lower-case letters, digits and dashes between them", () => {
    expect(["dev", "a", "0", "a-1", "a".repeat(40)].filter(isStackName)).toHaveLength(5);
    const others = ["", "Dev", "a_b", "a.b", "-a", "a-", "a".repeat(41), "a/b", "ä"];
    expect(others.filter(isStackName)).toEqual([]);
  });
});
