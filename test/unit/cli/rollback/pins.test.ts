import { expect, test } from "vitest";
import { withImages } from "../../../../cli/rollback/pins.ts";
import { parse } from "yaml";
import { mergeConfigs } from "../../../../lib/settings/extendedFile.ts";

test("an image replaces the build, which stays as a comment, and the rest of the file is kept", () => {
  const text = `# The shop
config:
  serf:groups:
    web:
      count: 2
      app:
        build: ./web
        port: 80 # nginx
    db: { count: 1, app: { image: "db:18" } }
`;
  expect(withImages(text, { web: "serf-dev:web-0123" }, "FILE")).toBe(
    text.replace("build: ./web", 'image: serf-dev:web-0123 # rolled back from build: "./web"'),
  );
});

test.each([
  ["is an alias", "web: { app: &app { build: . } }\n    worker: { app: *app }", "worker"],
  [
    "has an anchor that another app uses",
    "web: { app: &app { build: . } }\n    worker: { app: *app }",
    "web",
  ],
  [
    "merges its build",
    "web: { app: &app { build: . } }\n    worker: { app: { <<: *app } }",
    "worker",
  ],
  ["is missing", "web: { app: { build: . } }", "worker"],
])("a file is not changed if the app %s", (_, groups, group) => {
  expect(() =>
    withImages(`config:\n  groups:\n    ${groups}\n`, { [group]: "old" }, "FILE"),
  ).toThrow("--write cannot change FILE");
});

test.each(["", "  serf:groups:\n    web: 6\n", "  serf:groups:\n    web: { app: { port: 81 } }\n"])(
  "an app of the extended file gets its image in the stack's own, after %j",
  (groups) => {
    const extended = { groups: { web: { count: 2, app: { build: "./web", port: 80 } } } };
    const text = `config:\n  serf:extends: ./common.yaml\n${groups}`;
    const own = (yaml: string) => ({
      groups: (parse(yaml) as { config: Record<string, object> }).config["serf:groups"] ?? {},
    });
    const changed = withImages(text, { web: "web:1" }, "FILE", extended);
    expect(mergeConfigs(extended, own(changed))).toEqual({
      groups: {
        web: {
          count: groups.includes("6") ? 6 : 2,
          app: { image: "web:1", port: groups.includes("81") ? 81 : 80 },
        },
      },
    });
  },
);
