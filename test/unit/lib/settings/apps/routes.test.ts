import { expect, test } from "vitest";
import { httpRoutes, internalApps, routeErrors } from "../../../../../lib/settings/apps/routes.ts";

test("a host name takes precedence over a path, and a long path over a short one", () => {
  const apps = [
    { group: "rest", check: "/" },
    { group: "db", tcp: 5432 },
    { group: "short", path: "/a" },
    { group: "host", host: "a.example" },
    { group: "long", path: "/a/b" },
    { group: "both", host: "a.example", path: "/a" },
  ];
  const order = httpRoutes(apps).map(({ name }) => name);
  expect(order).toEqual(["both", "host", "long", "short", "rest"]);
});

test("an exact host name takes precedence over a wildcard, and a long wildcard over a short one", () => {
  const apps = [
    { group: "wide", host: "*.example", path: "/a/long/path" },
    { group: "mixed", host: ["*.shop.example", "a.example", "b.example"] },
    { group: "exact", host: "www.shop.example" },
  ];
  const order = httpRoutes(apps).map(({ host }) => host);
  expect(order).toEqual([
    ...["www.shop.example", "a.example", "b.example"],
    ...["*.shop.example", "*.example"],
  ]);
});

test.each([
  ["alone it gets all requests", [], true],
  ["beside a path it gets those for the rest of the site", [{ path: "/api" }], true],
  ["beside a port for TCP connections", [{ tcp: 5432 }], true],
  ["beside an app with a check it may be a database", [{ check: "/up" }], false],
  ["beside an app with a host as well", [{ host: "shop.example" }], false],
])("an app with only a port: %s", (_, others, isPublic) => {
  const db = { group: "db" };
  const apps = [db, ...others.map((other, index) => ({ group: `other-${index}`, ...other }))];
  expect(httpRoutes(apps).some(({ app }) => app === db)).toBe(isPublic);
  expect(internalApps(apps)).toEqual(isPublic ? [] : [db]);
  expect(routeErrors(apps)).toEqual([]);
});

test("an internal app is checked, and gets no requests", () => {
  const apps = [
    { group: "web", check: "/" },
    { group: "api", check: "/up", isInternal: true as const },
  ];
  expect(httpRoutes(apps).map(({ name }) => name)).toEqual(["web"]);
  expect(internalApps(apps)).toEqual([]);
  expect(routeErrors(apps)).toEqual([]);
});

test.each([
  [[{ group: "a" }, { group: "b", path: "/b" }, { group: "c", tcp: 5432 }], []],
  [[{ group: "a" }, { group: "b" }, { group: "c", host: "c.example" }], []],
  [
    [{ group: "a" }, { group: "b" }],
    [
      "groups.a.app and groups.b.app have neither check, host nor path, so nothing says who gets the requests from outside; " +
        "set `check: /` in the one that serves the site, or `internal: true` in the others",
    ],
  ],
])("%j has the errors %j", (apps, errors) => {
  expect(routeErrors(apps)).toEqual(errors);
});

test.each([
  ["that no other app gets", [{ check: "/" }, { check: "/" }]],
  [
    "with host a.example and path /api",
    [
      { host: "A.example", path: "/api" },
      { host: "a.example", path: "/api/" },
    ],
  ],
  [
    "with host *.shop.example",
    [{ host: ["a.example", "*.shop.example"] }, { host: ["b.example", "*.shop.example"] }],
  ],
])("two apps cannot have the requests %s", (wanted, apps) => {
  const both = apps.map((app, index) => ({ group: `app-${index}`, ...app }));
  expect(routeErrors(both)).toEqual([
    `groups.app-0.app and groups.app-1.app both want the requests ${wanted}; give one of them another host or path, ` +
      "or make it internal",
  ]);
});
