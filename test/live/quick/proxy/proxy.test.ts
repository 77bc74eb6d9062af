import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { runGo } from "../../../../cli/development/goPrograms.ts";
import { findGo } from "../../../../cli/setup/tools/goToolchain.ts";
import { proxyCapability } from "../../../../lib/apps/groupProxy.ts";
import type { CommandError } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { temporaryFolder } from "../../support/stack.ts";

const folder = temporaryFolder();

test("the group proxy passes its Go tests, with the capability and the memory of a proxy", async () => {
  const program = join(folder, "tests");
  await runGo(await findGo(), "docker/proxy", ["test", "-c", "-o", program]);

  const options = [
    ...["--network=none", "--cap-drop=ALL", `--cap-add=${proxyCapability}`],
    ...["--memory=64m", "--memory-swap=64m"],
    // The entries of a full table must not expire on a busy machine.
    "--sysctl=net.netfilter.nf_conntrack_udp_timeout=600",
    "--env=SERF_TEST_IN_CONTAINER=1",
  ];
  const command = [await busyboxImage(), "/tests", "-test.v"];
  const container = (await docker(["create", ...options, ...command])).trim();
  onTestFinished(async () => {
    await docker(["rm", "--force", container]);
  });
  await docker(["cp", program, `${container}:/tests`]);
  const output = await docker(["start", "--attach", container], 120_000).catch(
    (error: unknown) => `${(error as CommandError).stdout}${(error as CommandError).message}`,
  );
  expect(output).toMatch(/\nPASS\n$/);
  expect(output).not.toContain("--- SKIP");
});
