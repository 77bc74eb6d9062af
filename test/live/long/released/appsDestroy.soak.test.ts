import { afterEach, beforeAll, expect, test } from "vitest";
import { atOnce, PlainPulumi } from "../../support/plainPulumi.ts";
import { installReleasedTools, installTimeout, releasedWithApps } from "../../support/released.ts";
import { projectWith } from "../../support/stack.ts";
import { appSite } from "./appSite.ts";

// The released version left a database's rows in an anonymous volume, which Docker deletes with its container.

const stack = "e2e-released-destroy";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = appSite(project, stack, 18_136);

beforeAll(() => installReleasedTools(releasedWithApps), installTimeout);

afterEach(() => project.succeed("stop", "--yes", "--volumes", "--stack", stack));

test.each([false, true])(
  "plain `pulumi destroy` keeps the rows; after an `up`: %s",
  async (isUpdated) => {
    await site.startAsReleased();
    const pulumi = new PlainPulumi(project, stack);
    await pulumi.select();
    if (isUpdated) await pulumi.succeed("up", ...atOnce);
    await pulumi.succeed("destroy", ...atOnce);
    await pulumi.succeed("up", ...atOnce);
    expect(await site.rows()).toBe("first\n");
  },
);
