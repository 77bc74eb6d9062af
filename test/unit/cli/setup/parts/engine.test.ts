import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { engineProvider } from "../../../../../cli/setup/parts/engine.ts";
import { defaultHost } from "../../../../../lib/docker/host.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

function findWithoutEngine(clientVersion: string) {
  const folder = temporaryFolder();
  writeFileSync(join(folder, "docker"), `#!/bin/sh\necho ${clientVersion}`, { mode: 0o755 });
  process.env["PATH"] = folder;
  const down = Object.assign(new FakeEngine(), { isDown: true, address: { host: defaultHost } });
  return engineProvider(down).find();
}

test("an engine is missing, unless the program docker is Podman", async () => {
  expect(await findWithoutEngine("Docker version 28.2.2")).toBeUndefined();
  await expect(findWithoutEngine("podman version 5.8.2")).rejects.toThrow(
    "The program docker on this machine is Podman, which is not supported",
  );
});

test("a user without access to the chosen engine is not told to start it", async () => {
  const request = () => Promise.reject(new Error("connect EACCES /srv/docker.sock"));
  const address = { host: "unix:///srv/docker.sock" };
  const engine = Object.assign(new FakeEngine(), { address, source: "DOCKER_HOST" });
  engine.client.request = request;
  const found = engineProvider(engine).find();
  await expect(found).rejects.toThrow(/docker\.sock\. Run as a member of the group docker\.$/);
});
