import { expect, test } from "vitest";
import { secretsRevision } from "../../../../../lib/cluster/plan/secretsRevision.ts";
import { labelList, secretsRevisionLabel } from "../../../../../lib/naming/labels.ts";
import { containerType, volumeType } from "../../../../../lib/naming/resourceTypes.ts";

type Files = Readonly<Record<string, string>>;

const secrets = { "/run/secrets/password": "first", "/run/secrets/token": "second" };

function recorded(name: string, revision: string, files: Files, type: string = containerType) {
  const labels = labelList({ [secretsRevisionLabel]: revision });
  const uploads = Object.entries(files).map(([file, content]) => ({ file, content }));
  return { urn: name, type, outputs: { name, labels, uploads } };
}

function revisionOf(files: Files, uploaded: Files = secrets): string {
  const resources = [
    recorded("web-1", "2", {}, volumeType),
    recorded("web-2", "4", files),
    recorded("web-1", "9", uploaded),
  ];
  return secretsRevision("web-1", { environment: {} }, new Map(Object.entries(files)), resources);
}

test("a member that is new, or had no workload, starts at the first revision", () => {
  const plain = { urn: "web-1", type: containerType, outputs: { name: "web-1", labels: [] } };
  expect(secretsRevision("web-1", { environment: {} }, new Map(), [])).toBe("1");
  expect(secretsRevision("web-1", { environment: {} }, new Map(), [plain])).toBe("1");
});

test("the same secrets keep the revision, in any order", () => {
  expect(revisionOf(secrets)).toBe("9");
  expect(revisionOf(Object.fromEntries(Object.entries(secrets).reverse()))).toBe("9");
  expect(revisionOf({}, {})).toBe("9");
});

test("another upload, such as the mark that 0.3.0 gave a recreated container, is no secret", () => {
  expect(revisionOf(secrets, { ...secrets, "/etc/serf/recreated": "yes" })).toBe("9");
});

test.each<[string, Files]>([
  ["has another value", { ...secrets, "/run/secrets/token": "third" }],
  ["is added", { ...secrets, "/run/secrets/key": "third" }],
  ["is removed", { "/run/secrets/password": "first" }],
  [
    "gets the value of another",
    { "/run/secrets/password": "second", "/run/secrets/token": "first" },
  ],
])("the revision is the next one, which replaces the member, if a secret %s", (_, files) => {
  expect(revisionOf(files)).toBe("10");
});
