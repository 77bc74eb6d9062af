import { EventEmitter } from "node:events";
import { PassThrough } from "node:stream";
import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { invoke } from "../../../support/invoke.ts";
import "../../../../cli/status.ts";
import { PageServer, type PageState } from "../../../../cli/status/pageServer.ts";
import { readStatus } from "../../../../cli/status/readStatus.ts";
import { noStatus } from "../../../../cli/status/screen.ts";
import { onlyEngine } from "../../support/engines.ts";

let dockerEvents: PassThrough;

beforeEach(() => {
  dockerEvents = new PassThrough();
  vi.mocked(readStatus).mockReset();
});

const leftMeanwhile = {
  name: "web-1",
  group: "web",
  address: "",
  tags: {},
  host: undefined,
  app: undefined,
  status: "alive",
  seenBy: { seed: "leaving" },
};

vi.mock("node:child_process", async (original) => ({
  ...(await original<object>()),
  spawn: () => Object.assign(new EventEmitter(), { stdout: dockerEvents }),
}));
vi.mock("../../../../cli/status/readStatus.ts");
vi.mock("../../../../cli/backup/killedRestore.ts");
vi.mock("../../../../cli/events/events.ts");

test("the page gets no status that was read while a container stopped or a member left", async () => {
  const published: PageState[] = [];
  const page = { isWatched: true, publish: (state: PageState) => published.push(state), stop() {} };
  vi.spyOn(PageServer, "start").mockResolvedValue(page as unknown as PageServer);
  const on = vi.spyOn(process, "on").mockReturnValue(process);
  onTestFinished(() => void vi.restoreAllMocks());
  vi.mocked(readStatus)
    .mockResolvedValueOnce(noStatus)
    .mockImplementationOnce(async () => {
      dockerEvents.write("die serf-test-balancer-1\n");
      await vi.waitUntil(() => published.length > 0);
      return { ...noStatus, silent: ["serf-test-balancer-1"] };
    })
    .mockResolvedValueOnce({ ...noStatus, members: [leftMeanwhile] })
    .mockResolvedValue({ ...noStatus, isSiteDown: true });

  const ended = invoke("status", ["--serve"], { engines: [onlyEngine] });
  await expect.poll(() => published.at(-1)?.status.isSiteDown).toBe(true);
  (on.mock.calls.find(([name]) => name === "SIGTERM")![1] as () => void)();
  await ended;
  expect(published.map(({ notes }) => notes.map(({ text }) => text.slice(0, 16)))).toEqual([
    [],
    ["The site is down"],
  ]);
});

test("after a container has started, the page soon reads which members the stack declares", async () => {
  const page = { isWatched: true, publish() {}, stop() {} };
  vi.spyOn(PageServer, "start").mockResolvedValue(page as unknown as PageServer);
  const on = vi.spyOn(process, "on").mockReturnValue(process);
  onTestFinished(() => void vi.restoreAllMocks());
  const { mock } = vi.mocked(readStatus).mockResolvedValue(noStatus);

  const ended = invoke("status", ["--serve"], { engines: [onlyEngine] });
  await vi.waitUntil(() => mock.calls.length > 1);
  vi.spyOn(Date, "now").mockReturnValue(Date.now() + 6000);
  dockerEvents.write("start serf-test-db-3\n");
  await expect
    .poll(() => new Set(mock.calls.map(([stack]) => stack)).size, { timeout: 5000 })
    .toBe(2);
  (on.mock.calls.find(([name]) => name === "SIGTERM")![1] as () => void)();
  await ended;
});
