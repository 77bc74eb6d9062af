import { hostname } from "node:os";
import { expect, test, vi } from "vitest";
import { engineAt } from "../../../../lib/docker/engine.ts";
import { engineSocket } from "../../../../lib/docker/socket.ts";

const engine = vi.hoisted(() => ({ isRootless: false, isHere: false }));

vi.mock("../../../../lib/docker/engineInfo.ts", () => ({
  engineInfo: () => Promise.resolve({ ...engine, name: engine.isHere ? hostname() : "there" }),
  isEngineOnThisHost: () => Promise.resolve(engine.isHere && !engine.isRootless),
}));

const [usual, ofUser] = ["/var/run/docker.sock", "/run/user/1000/docker.sock"];

test.each([
  [`unix://${usual}`, { isHere: true }, usual],
  ["unix:///run/docker.sock", { isHere: true }, usual],
  ["unix:///run/second.sock", { isHere: true }, "/run/second.sock"],
  ["unix:///home/me/.docker/desktop/docker.sock", {}, usual],
  ["ssh://there", {}, usual],
  [`unix://${ofUser}`, { isHere: true, isRootless: true }, ofUser],
  [`ssh://there${ofUser}`, { isRootless: true }, ofUser],
  ["unix:///tmp/forwarded.sock", { isRootless: true }, undefined],
  ["tcp://there:2375", { isRootless: true }, undefined],
])("the engine at %j, %j, has its socket at %s", async (host, facts, socket) => {
  Object.assign(engine, { isRootless: false, isHere: false }, facts);
  expect(await engineSocket(engineAt({ host }, "dockerHost"))).toBe(socket);
});
