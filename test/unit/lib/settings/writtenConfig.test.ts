import { expect, test } from "vitest";
import { asText } from "../../../../lib/settings/values/reader.ts";
import { imageConfig, type WrittenConfig } from "../../../../lib/settings/writtenConfig.ts";
import { settingsErrorsOf } from "../../support/settings.ts";

test.each([
  ["balancer", { balancer: { port: 8080 } }],
  ["monitor", { guests: ["monitor-*"] }],
  ["remote", { advertise: "192.0.2.10" }],
])("the settings of the images stay valid if a template lists the group %s", (group, others) => {
  const errorsOf = (config: WrittenConfig) =>
    settingsErrorsOf(
      Object.fromEntries(Object.entries(config).map(([key, value]) => [key, asText(value)])),
      { readText: () => `{{ range members "${group}" }}{{ end }}` },
    );
  const workload = { image: "db:1", templates: { "/etc/peers": { source: "peers.tmpl" } } };
  const groups = {
    web: { count: 1, app: { image: "site:1", port: 80 } },
    db: { count: 1, workload },
  };
  expect(errorsOf({ groups, ...others })).toEqual([]);
  expect(errorsOf(imageConfig({ groups, ...others }))).toEqual([]);
});
