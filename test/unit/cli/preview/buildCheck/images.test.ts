import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { checkGroup, NotChecked } from "../../../../../cli/preview/buildCheck/images.ts";
import { parseStack } from "../../../../../cli/import/importedStack.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import { namesOf } from "../../../../../lib/naming/names.ts";
import { fakeClients } from "../../../support/fakeClient.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

/** What engines with the classic image store, and with containerd's, say of a missing or private repository. */
const denials = [
  "pull access denied for x, repository does not exist or may require 'docker login': denied",
  "pull access denied, repository does not exist or may require authorization: insufficient_scope",
];

/** The error of a check in which every pull gets this answer, and only the members' image can be built. */
async function errorOf(app: object, answer: string): Promise<Error> {
  const build = `case "$*" in *check:web-*) exit 1 ;; esac`;
  fakeClients({ version: "28.2.2", buildx: "works", build, pull: `echo "${answer}" >&2; exit 1` });
  const groups = { web: { count: 1, app } };
  const settings = parseStack("check", { settings: { groups }, secrets: new Map() });
  const context = {
    engine: new FakeEngine(),
    settings,
    fallbacks: { builderImage: undefined, runtimeImage: undefined },
    names: namesOf("serf", "check"),
    labels: labelsOf("serf", "check"),
  };
  const group = settings.groups.find(({ name }) => name === "web")!;
  return await checkGroup(context, group).then(
    () => expect.unreachable(),
    (error: unknown) => error as Error,
  );
}

function builtFrom(...bases: readonly string[]) {
  const build = temporaryFolder();
  writeFileSync(join(build, "Dockerfile"), bases.map((base) => `FROM ${base}\n`).join(""));
  return { build };
}

test.for(["ngnix:1.30", "docker.io/library/ngnix", `ngnix@sha256:${"0".repeat(64)}`])(
  "%s fails the check, also as a base image, and no login is advised",
  async (image) => {
    for (const app of [{ image }, builtFrom(image), builtFrom("team/private", image)]) {
      for (const denial of denials) {
        const error = await errorOf(app, denial);
        expect(error).not.toBeInstanceOf(NotChecked);
        expect(error.message).toContain(`is ${image}, but`);
        expect(error.message).toContain("Docker Hub has no such repository");
        expect(error.message).not.toContain("login");
      }
    }
  },
);

test("a tag that does not exist fails the check, and no login is advised", async () => {
  const error = await errorOf({ image: "team/shop:9" }, "manifest unknown");
  expect(error).not.toBeInstanceOf(NotChecked);
  expect(error.message).toMatch(/manifest unknown\. Check its name and its tag\.$/);
});

test.for([
  ["team/shop:1", denials[0]!],
  ["registry.example/shop:1", denials[1]!],
  ["nginx:1.30", "toomanyrequests: You have reached your pull rate limit"],
  ["nginx:1.30", "dial tcp: lookup registry.example: no such host"],
  ["nginx:1.30", "unauthorized: incorrect username or password"],
  ["nginx:1.30", "no matching manifest for linux/amd64 in the manifest list entries: not found"],
] as const)("%s is not checked if the answer is: %s", async ([image, answer]) => {
  for (const app of [{ image }, builtFrom(image)])
    expect(await errorOf(app, answer)).toBeInstanceOf(NotChecked);
});
