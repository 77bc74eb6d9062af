import { expect, test } from "vitest";
import { portHandoverErrors } from "../../../../lib/apps/portHandovers.ts";
import { parseSettings } from "../../../../lib/settings/settings.ts";
import { place } from "../../support/settings.ts";

const holder = (name: string, role: string, binding = "127.0.0.1:2222/tcp") => ({
  name: `serf-test-${name}`,
  labels: { "serf.role": role, "serf.group": name.split("-")[0]! },
  published: [binding],
});

function errorsOf(app: object, container: ReturnType<typeof holder>, address?: string): string[] {
  const groups = { git: { count: 1, app: { image: "git", port: 22, ...app } } };
  const settings = parseSettings(
    {
      groups: JSON.stringify(groups),
      ...(("tcp" in app || "network" in app) && {
        balancer: JSON.stringify({ port: 8080, address }),
      }),
    },
    place,
  );
  return portHandoverErrors(settings, { prefix: "serf-test" }, ["serf-test-lb-1"], [container]);
}

const ports = ["2222:22"];

test.each([
  [{ ports }, holder("old-proxy", "proxy"), "groups.git.app.ports[0]"],
  [{ ports }, holder("old-proxy", "proxy", "0.0.0.0:2222/tcp"), "groups.git.app.ports[0]"],
  [{ ports: ["0.0.0.0:2222:22"] }, holder("removed-1", "joiner"), "groups.git.app.ports[0]"],
  [{ ports, network: "private" }, holder("git-proxy", "proxy"), "groups.git.app.ports[0]"],
  [{ tcp: 2222 }, holder("git-proxy", "proxy"), "groups.git.app.tcp"],
])("%j cannot take the port of %j", (app, container, setting) => {
  const [error, ...others] = errorsOf(app, container);
  for (const part of [setting, "2222", container.name, "two steps"]) expect(error).toContain(part);
  expect(others).toEqual([]);
});

test.each(["0.0.0.0", "::"])("a balancer on %s cannot take a port on one address", (address) => {
  expect(errorsOf({ tcp: 2222 }, holder("git-proxy", "proxy"), address)).toEqual([
    expect.stringContaining("two steps"),
  ]);
});

test.each([
  holder("git-proxy", "proxy"),
  holder("lb-1", "joiner"),
  holder("old-proxy", "proxy", "127.0.0.1:2222/udp"),
  holder("old-proxy", "proxy", "127.0.0.2:2222/tcp"),
  holder("old-proxy", "proxy", "127.0.0.1:12222/tcp"),
])("%j is not in the way", (container) => {
  expect(errorsOf({ ports }, container)).toEqual([]);
});
