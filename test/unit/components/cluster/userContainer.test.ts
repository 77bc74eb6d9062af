import { expect, test } from "vitest";
import { checkStart } from "../../../../components/cluster/userContainer.ts";
import { labels } from "../../support/cluster.ts";
import { FakeEngine, startable } from "../../support/fakeEngine.ts";
import { declare, imageId } from "../../support/mocks.ts";
import { downEngine } from "../../support/program.ts";

const container = {
  setting: "web",
  user: "absent",
  command: [],
  environment: {},
  files: {},
  uploads: [],
  added: [],
  mounts: [],
};

const check = (engine: FakeEngine, preview: boolean, id?: string) =>
  declare(() => checkStart(engine, { ref: "web:1", id }, container, labels), { preview });

test("the first preview refuses a container if the engine has its image already", async () => {
  const engine = new FakeEngine();
  await check(engine, true);
  engine.addImage(imageId, { ...startable, names: ["web:1"] });
  // An app's check may end after the program, and then the SDK prints the stack.
  await expect(check(engine, true)).rejects.toMatchObject({
    stack: expect.stringMatching(/^web.user is "absent".*$/) as string,
  });
});

test("a check that fails stops an `up`, but not a preview without an engine", async () => {
  await check(downEngine(), true, imageId);
  await expect(check(downEngine(), false, imageId)).rejects.toThrow("connection refused");
});
