import { expect } from "vitest";
import { docker } from "../../../support/docker.ts";
import { containersWith, membersIn } from "../../support/inspect.ts";

export const web = {
  count: 1,
  app: {
    build: "examples/web",
    port: 8000,
    check: "/",
    aliases: ["my_web"],
    volumes: { data: "/data" },
  },
};

export async function inApp(stack: string, script: string): Promise<string> {
  const [app = ""] = await containersWith(stack, { role: "app" });
  return await docker(["exec", "--user", "0", app, "sh", "-c", script]);
}

/** What no upgrade may change. */
export async function keptOf(stack: string) {
  const seed = `serf-${stack}-seed`;
  return {
    app: await containersWith(stack, { role: "app" }),
    rows: await inApp(stack, "cat /data/table"),
    keys: await docker(["exec", seed, "cat", "/etc/serf/config/keyring"]),
    members: (await membersIn(seed)).toSorted((a, b) => a.name.localeCompare(b.name)),
  };
}

/** Checks the output of an `up` that has announced the upgrade, and has replaced the members one at a time. */
export function expectRollingUpgrade(output: string, members: number): void {
  expect(output).toContain("replaces every member once");
  for (let count = 1; count <= members; count++)
    expect(output).toContain(`${count} of ${members} members have been replaced`);
}

/** The containers of a stack's apps, which no upgrade replaces. */
export async function appsOf(stack: string): Promise<string[]> {
  return (await containersWith(stack, { role: "app" })).toSorted();
}
