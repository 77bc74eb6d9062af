import { expect, test } from "vitest";
import { startArguments } from "../../../../lib/serf/start.ts";

test("the name and the bind address are on the command line", () => {
  const identity = { name: "serf-a-joiner-1", address: "172.30.0.3" };
  const own = ["-node=serf-a-joiner-1", "-bind=172.30.0.3:7946"];
  expect(startArguments(identity)).toEqual(own);
  expect(startArguments({ ...identity, profile: "wan" })).toEqual([...own, "-profile=wan"]);
});
