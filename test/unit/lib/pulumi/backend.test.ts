import { mkdirSync, renameSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import {
  backendAddress,
  backendName,
  currentUser,
  isStateLost,
  isSameBackend,
  wayToShare,
} from "../../../../lib/pulumi/backend.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

const nameOf = (address: string) => backendName({ PULUMI_BACKEND_URL: address });

test("the name of a backend has neither credentials nor options", () => {
  expect(nameOf("s3://key:secret@states/serf/?region=x")).toBe("s3://states/serf");
});

test.each([
  ["postgres://ci:hunter2@/state?host=/run/postgresql", "postgres:///state"],
  ["postgres://db1:5432,db2:5432/state?password=hunter@2", "postgres://db1:5432,db2:5432/state"],
])("nor has that of %s, which Node.js takes for no URL", (address, name) => {
  expect(nameOf(address)).toBe(name);
  // A stack that has recorded the whole address keeps its labels.
  expect(isSameBackend(address, name)).toBe(true);
});

test("a clone's own backend is known after the clone was moved, and that of a new clone in its place is another", () => {
  const folder = temporaryFolder();
  const nameFromUrn = (clone: string) =>
    nameOf(pathToFileURL(join(folder, clone, ".serf", "state")).href);
  mkdirSync(join(folder, "clone"));
  const before = nameFromUrn("clone");
  expect(backendAddress(before)).toBe(`file://${hostname()}${folder}/clone/.serf/state`);

  renameSync(join(folder, "clone"), join(folder, "renamed"));
  mkdirSync(join(folder, "clone"));
  expect(isSameBackend(before, nameFromUrn("renamed"))).toBe(true);
  expect(isSameBackend(before, nameFromUrn("clone"))).toBe(false);
});

test.each([
  ["file://one/mnt/state#7", "file://two/mnt/state#7", true],
  ["file://one/home/a/.serf/state#7", "file://two/home/b/.serf/state#7", false],
  ["file://one/state", "file://one/other", false],
  ["s3://states/serf", "s3://states/serf", true],
  ["s3://states/serf", "s3://states/other", false],
  ["s3://states/serf", "file://one/states/serf#7", false],
])("%s and %s: %s", (one, other, isSame) => {
  expect(isSameBackend(one, other)).toBe(isSame);
});

test("a missing state may belong to another organization or account if the backend's name does not identify one", () => {
  for (const backend of ["s3://states/serf", "gs://states", "file://one/state#7"]) {
    expect(isStateLost(backend, backend)).toBe(true);
  }
  for (const backend of ["https://api.pulumi.com", "azblob://states"]) {
    expect(isStateLost(backend, backend)).toBe(false);
  }
  expect(isStateLost("s3://states/serf", "s3://states/other")).toBe(false);
});

test.each(["file://~", "file://.", "file://state", "file://~/no-state", "file://./no-state"])(
  "a state that is missing from %s may belong to another user or clone",
  (address) => {
    expect(isStateLost(nameOf(address), nameOf(address))).toBe(false);
  },
);

test("the advice for a state on this host names its paths, as long as they exist", () => {
  const root = temporaryFolder();
  const wayTo = (folder: string) => wayToShare(`file://${hostname()}${root}/${folder}#7`);
  mkdirSync(join(root, "a b/.serf/state"), { recursive: true });
  mkdirSync(join(root, "state"));
  expect(wayTo("a%20b/.serf/state")).toBe(
    `set PULUMI_BACKEND_URL=file://${root}/a%20b/.serf/state and ` +
      `PULUMI_CONFIG_PASSPHRASE_FILE='${root}/a b/.serf/passphrase'`,
  );
  expect(wayTo("state")).toBe(
    `set PULUMI_BACKEND_URL=file://${root}/state and the passphrase of that state`,
  );
  expect(wayTo("deleted/.serf/state")).toBe(
    "run this where its folder has moved, since that path no longer exists",
  );
});

test.each([
  ["s3://states/serf", "set PULUMI_BACKEND_URL=s3://states/serf and the passphrase of that state"],
  ["file://another.example/state#7", "move that state to a backend that both reach"],
])("to share %s: %s", (name, way) => {
  expect(wayToShare(name)).toBe(way);
});

const { PATH } = process.env;

test("the user is whoever triggered the workflow, otherwise the local user", () => {
  expect(currentUser({ GITHUB_ACTOR: "anna" }, "runner")).toBe("anna");
  expect(currentUser({}, "anna")).toBe("anna");
});

test("root is resolved to the invoking user where possible", () => {
  const git = { GIT_CONFIG_COUNT: "1", GIT_CONFIG_KEY_0: "user.name", GIT_CONFIG_VALUE_0: "Berta" };
  expect(currentUser({ PATH, ...git, SUDO_USER: "anna" }, "root")).toBe("anna");
  expect(currentUser({ PATH, ...git, SUDO_USER: "root" }, "root")).toBe("Berta");
  expect(currentUser({ PATH: "/nonexistent" }, "root")).toBe(`root@${hostname()}`);
});
