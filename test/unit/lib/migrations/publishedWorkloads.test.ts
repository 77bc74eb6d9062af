import { expect, test } from "vitest";
import { undecidedPortErrors } from "../../../../lib/migrations/publishedWorkloads.ts";
import type { ClusterSettings } from "../../../../lib/settings/types.ts";

const expected = [{ memberName: "web-1.a", tags: { role: "web", endpoint: "192.0.2.10:25001" } }];

function errorsFor(advertisePort?: boolean, templates: object[] = [], hasEarlierImage = true) {
  const groups = [
    { name: "web", workload: { port: 80, advertisePort, templates: [] } },
    { name: "lb", workload: { templates } },
  ];
  const settings = { advertise: "192.0.2.10", groups } as unknown as ClusterSettings;
  return undecidedPortErrors(settings, { hasEarlierImage, expected });
}

const templates = [{ target: "/etc/servers" }];

test("the upgrade asks whether a published port stays open", () => {
  expect(errorsFor().join()).toMatch(/advertisePort true.*advertisePort false/);
  expect([...errorsFor(true), ...errorsFor(false)]).toEqual([]);
});

test("with templates, which would lose that group's members, only a later `up` closes it", () => {
  for (const value of [undefined, false])
    expect(errorsFor(value, templates).join()).toMatch(/templates need it.*advertisePort true/);
  expect([...errorsFor(true, templates), ...errorsFor(false, templates, false)]).toEqual([]);
});
