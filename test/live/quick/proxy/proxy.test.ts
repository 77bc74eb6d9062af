import { readdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { runGo } from "../../../../cli/development/goPrograms.ts";
import { findGo } from "../../../../cli/setup/tools/goToolchain.ts";
import { proxyCapability } from "../../../../lib/apps/groupProxy.ts";
import type { CommandError } from "../../../../lib/host/run.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { temporaryFolder } from "../../support/stack.ts";

const sources = resolve("components/apps/images/proxy");
const tests = join(import.meta.dirname, "program");
const folder = temporaryFolder();

test("the group proxy passes its Go tests, with the capability and the memory of a proxy", async () => {
  // The tests are not beside the sources, since any change in that folder replaces the proxies of all stacks.
  const files = readdirSync(tests).map((name) => [join(sources, name), join(tests, name)] as const);
  const [overlay, program] = [join(folder, "overlay.json"), join(folder, "tests")];
  writeFileSync(overlay, JSON.stringify({ Replace: Object.fromEntries(files) }));
  await runGo(await findGo(), sources, "test", "-c", "-overlay", overlay, "-o", program);

  const options = [
    ...["--network=none", "--cap-drop=ALL", `--cap-add=${proxyCapability}`],
    ...["--memory=64m", "--memory-swap=64m"],
    // The entries of a full table must not expire on a busy machine.
    "--sysctl=net.netfilter.nf_conntrack_udp_timeout=600",
  ];
  const container = (await docker(["create", ...options, await busyboxImage(), "/tests"])).trim();
  onTestFinished(async () => {
    await docker(["rm", "--force", container]);
  });
  await docker(["cp", program, `${container}:/tests`]);
  const output = await docker(["start", "--attach", container], 120_000).catch(
    (error: unknown) => `${(error as CommandError).stdout}${(error as CommandError).message}`,
  );
  expect(output).toBe("PASS\n");
});
