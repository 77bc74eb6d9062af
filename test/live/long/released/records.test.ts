import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import {
  checkOutReleased,
  installReleasedTools,
  installTimeout,
  releasedWithEventRollouts,
  updateWithImage,
} from "../../support/released.ts";
import { projectWith } from "../../support/stack.ts";
import { inApp, keptOf, web } from "./upgrade.ts";

// A stack of 0.8.0, whose members have their records in the workload's folders.

const stack = "e2e-released-records";
const source = "./own.tmpl";
const workload = {
  build: "./examples/web",
  port: 8000,
  user: "0",
  minUptime: 1,
  volumes: { data: "/data" },
  templates: { "/data/state": { source, once: true }, "/data/list": { source } },
};
const config = { joiners: 0, hostAgent: false, groups: { web, own: { count: 1, workload } } };

const project = projectWith({ [stack]: config }, { isUp: false, timeout: 850_000 });
const inWorkload = (script: string) =>
  docker(["exec", "--user=0", `serf-${stack}-own-1`, "sh", "-c", script]);

async function start(): Promise<void> {
  project.write("own.tmpl", "{{ count }}\n");
  await project.succeed("start", "--stack", stack);
}

beforeAll(() => installReleasedTools(releasedWithEventRollouts), installTimeout);

test("the upgrade keeps the app and the program's edits, and takes the records away", async () => {
  await checkOutReleased(project, releasedWithEventRollouts);
  await start();
  await inApp(stack, "echo row > /data/table");
  await inWorkload('echo edited | tee /data/state /data/list > "$SERF_DATA/note"');
  expect(await inWorkload("ls -A /data")).toContain(".state.sum");
  const kept = await keptOf(stack);

  updateWithImage(project);
  await start();
  expect(await keptOf(stack)).toEqual(kept);
  expect(await inWorkload('cat /data/* "$SERF_DATA/note"')).toBe("edited\n".repeat(3));
  expect(await inWorkload('ls -A /data; ls -A "$SERF_DATA"')).toBe("list\nstate\nnote\n");
  expect(await inWorkload("stat -Lc %a /run/serf/count")).toBe("444\n");
}, 1_500_000);
