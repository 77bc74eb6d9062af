import { describe, expect, test } from "vitest";
import { balancedApps } from "../../../../../lib/settings/apps/groups.ts";
import { routeChangeErrors } from "../../../../../lib/settings/apps/routeChanges.ts";
import { httpRoutes } from "../../../../../lib/settings/apps/routes.ts";
import { parseSettings } from "../../../../../lib/settings/settings.ts";
import { deployed, previewOf } from "../../../support/review.ts";
import { place } from "../../../support/settings.ts";

const app = (more: object = {}) => ({ count: 1, app: { image: "web:1", port: 80, ...more } });
const balancer = { port: 8080, address: "0.0.0.0" };
const admin = app({ host: "admin.example" });

const settingsOf = (groups: object) =>
  parseSettings({ groups: JSON.stringify(groups), balancer: JSON.stringify(balancer) }, place);
const routedIn = (groups: object) =>
  httpRoutes(balancedApps(settingsOf(groups).groups)).map(({ app }) => app.group);

test.each([
  [{ admin, search: app({ check: "/" }) }, ["admin"]],
  [{ admin, web: app({ path: "/" }), search: app({ check: "/" }), db: app() }, ["admin", "web"]],
  [{ web: app({ path: "/" }), search: app({ check: "/" }), db: app() }, ["web"]],
  [{ api: app({ path: "/api" }), web: app({ check: "/" }) }, ["api", "web"]],
])("of %j, only %j get requests from outside", (groups, routed) => {
  expect(routedIn(groups)).toEqual(routed);
});

test("an upgrade does not cut off an app that its check has published beside a host", () => {
  const previous = { groups: ["admin", "web"], routed: ["admin", "web"], internal: [] };
  expect(routeChangeErrors(settingsOf({ admin, web: app({ check: "/" }) }), previous)).toEqual([
    expect.stringMatching(/groups.web.app would no longer get requests .* groups.web.app.path \/`/),
  ]);
  expect(routeChangeErrors(settingsOf({ admin, web: app({ path: "/" }) }), previous)).toEqual([]);
});

describe.each([
  ["containers", {}],
  [
    "Swarm services",
    { swarm: "services", registry: "r.example/serf", gossipPort: "auto", rpcPort: "auto" },
  ],
])("in a running stack of %s", (_, mode) => {
  const change = async (before: object, after: object, first: object = { balancer }) =>
    await previewOf(await deployed({ ...mode, ...first, groups: before }), {
      ...mode,
      balancer,
      groups: after,
    });
  const opened = /groups.search.app is private, but .* groups.search.app.internal true`/;

  test("an app does not lose its requests to the host of another", async () => {
    await expect(change({ web: app() }, { web: app(), admin })).rejects.toThrow(
      /groups.web.app would no longer get requests/,
    );
    await change({ web: app() }, { web: app({ internal: true }), admin });
    await change({ web: app() }, { web: app({ path: "/" }), admin });
  });

  test.each([{}, { check: "/" }])(
    "a private app with %j stays so when the app with a host goes",
    async (more) => {
      const search = app(more);
      for (const other of [admin, app({ path: "/" })])
        await expect(change({ other, search }, { search })).rejects.toThrow(opened);
    },
  );

  test("a new balancer publishes an app only if there is no other", async () => {
    const search = app({ check: "/" });
    await change({ search }, { search }, {});
    await expect(change({ search }, { search, web: app() }, {})).rejects.toThrow(opened);
  });

  test("removing `internal` publishes an app", async () => {
    const api = app({ path: "/api" });
    expect(
      (await change({ api, web: app({ internal: true }) }, { api, web: app() })).error,
    ).toBeUndefined();
  });
});
