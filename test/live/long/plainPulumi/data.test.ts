import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { containersWith } from "../../support/inspect.ts";
import { atOnce, containerUrn } from "../../support/plainPulumi.ts";
import { projectWith } from "../../support/stack.ts";
import { idle, scriptedGroup, ScriptedStack } from "../apps/scripted.ts";

// What plain Pulumi says when data is lost or at risk. The tests run in order.

const stack = "e2e-plain-data";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new ScriptedStack(project, stack);
const { pulumi } = site;
/** As a restore sets them. */
const labelOptions = ["--label=serf.project=serf", `--label=serf.stack=${stack}`];
const lostIn = (output: string) => new Set(output.match(/\S+(?= has been deleted)/g));

function declare(volumes: object): void {
  site.declare({
    db: scriptedGroup(`[ -z "$BROKEN" ] || exit 1; ${idle}`, {
      build: "./db",
      minUptime: 2,
      volumes,
      sharedVolumes: { uploads: "/uploads" },
    }),
    queue: {
      count: 1,
      workload: { build: "./plain", command: ["sh", "-c", idle], minUptime: 0, volumes },
    },
  });
}

beforeAll(async () => {
  site.writeImage("db");
  declare({ data: "/data" });
  await pulumi.select();
});

test("new volumes are not called lost, and are deployed as a saved plan says", async () => {
  await pulumi.succeed("preview", "--save-plan=plan.json");
  expect(lostIn(await pulumi.succeed("up", "--plan=plan.json", ...atOnce))).toEqual(new Set());
});

test("volumes that were deleted before a refresh are refused, also a shared one, until they exist again", async () => {
  const filters = [`--filter=label=serf.stack=${stack}`, "--filter=label=serf.path"];
  const volumes = (await docker(["volume", "ls", "--quiet", ...filters])).trim().split("\n");
  expect(volumes).toHaveLength(3);
  const users = [await site.running("db"), await containersWith(stack, { group: "queue" })];
  await docker(["rm", "--force", ...users.flat()], 60_000);
  await docker(["volume", "rm", ...volumes], 60_000);
  await pulumi.succeed("refresh", ...atOnce);
  expect(lostIn(await pulumi.fail("up", ...atOnce))).toEqual(new Set(volumes));
  for (const volume of volumes) await docker(["volume", "create", ...labelOptions, volume], 60_000);
  await pulumi.succeed("up", ...atOnce);
  expect(lostIn(await pulumi.succeed("preview", "--expect-no-changes"))).toEqual(new Set());
});

test("a new volume that a targeted `up` has skipped is not called lost", async () => {
  declare({ data: "/data", logs: "/logs" });
  await pulumi.succeed("up", "--target", containerUrn("seed"), ...atOnce);
  expect(lostIn(await pulumi.succeed("preview", "--save-plan=plan.json"))).toEqual(new Set());
  await pulumi.succeed("up", "--plan=plan.json", ...atOnce);
});

test("a targeted `up` names an instance whose container is gone", async () => {
  await docker(["rm", "--force", ...(await site.running("db"))], 60_000);
  await pulumi.succeed("refresh", ...atOnce);
  expect(await pulumi.fail("up", "--target", containerUrn("seed"), ...atOnce)).toContain(
    "the instance db-1 has no container",
  );
  await pulumi.succeed("up", ...atOnce);
});

test("a failed release advises a rollback of its own stack", async () => {
  site.writeImage("db", "ENV BROKEN=1");
  expect(await pulumi.fail("up", ...atOnce)).toContain(`npm run rollback -- --stack ${stack} db`);
});
