import { describe, expect, test } from "vitest";
import { silentServer } from "../../support/silentServer.ts";
import { projectWith } from "../../support/stack.ts";

/** Milliseconds within which a command must report an engine that cannot be reached. */
const answerTime = 10_000;

/** Milliseconds from the first connection to a silent engine until the command has ended: the documented 6 s, once. */
const silenceTime = 7500;

describe("an engine that cannot be reached", () => {
  const project = projectWith({});
  const silent = silentServer();

  async function expectRefusal(dockerHost: string, reason: RegExp): Promise<void> {
    project.configure("e2e-nowhere", { joiners: 2, dockerHost });
    const output = await project.refuse("start", "--stack", "e2e-nowhere");
    expect(output).toContain(
      `dockerHost of stack e2e-nowhere is ${dockerHost}, but no Docker engine answers there: `,
    );
    expect(output).toMatch(reason);
  }

  test.each([
    ["nothing listens", "tcp://127.0.0.1:9", /ECONNREFUSED/],
    ["nothing listens by SSH", "ssh://127.0.0.1:9", /Connection refused/],
    ["its name is unknown", "tcp://nobody.invalid:2376", /ENOTFOUND|EAI_AGAIN/],
    ["its name is unknown to SSH", "ssh://nobody.invalid", /Could not resolve hostname/],
  ])("%s", async (_, dockerHost, reason) => {
    const start = performance.now();
    await expectRefusal(dockerHost, reason);
    expect(performance.now() - start).toBeLessThan(answerTime);
  });

  test.each(["tcp", "ssh"])("it is silent by %s", async (scheme) => {
    const earlier = silent.connectionTimes.length;
    await expectRefusal(`${scheme}://127.0.0.1:${silent.port}`, /did not answer in time/);
    expect(performance.now() - silent.connectionTimes[earlier]!).toBeLessThan(silenceTime);
  });
});
