/** Version 0.6.0 stored the values of `envFile` in plain text. */
import { beforeAll, expect, test } from "vitest";
import type { Config, Project } from "../../support/project.ts";
import { checkOutReleased, releasedWithResults, updateWithImage } from "../../support/released.ts";
import { idle, scriptedGroup } from "../apps/scripted.ts";

interface Site {
  readonly config: () => Config;
  /** Runs before the first `up`. Its secrets begin with `Zq7_`, which no ciphertext in base64 has. */
  readonly setSecrets?: () => Promise<unknown>;
  /** The IDs of the apps' containers. */
  readonly instances: () => Promise<string[]>;
}

/** The shell for its secret drops names with a dot, so the command line has that variable too. */
export const printingApp = scriptedGroup(`env | sort; ${idle}`, {
  envFile: "app.env",
  secretEnvironment: { TOKEN: "token" },
  startTimeout: 60,
});

/** The tests run in order. */
export function testEnvFileUpgrade(project: Project, stack: string, site: Site): void {
  const command = (name: string, ...args: string[]) =>
    project.succeed(name, ...args, "--stack", stack);
  const stateText = () => project.read(`.serf/state/.pulumi/stacks/serf/${stack}.json`);

  function writeFiles(password: string): void {
    project.writeImage("plain", []);
    project.write("app.env", `PASSWORD=${password}\napp.key=${password}\n`);
  }

  /** Returns the preview's diff. */
  async function startWithPlan(): Promise<string> {
    const diff = await command("preview", "--save-plan", "plan.json");
    await command("start", "--plan", "plan.json");
    expect(project.read("plan.json")).not.toContain("Zq7_");
    expect(stateText()).not.toContain("Zq7_");
    await project.expectNoChange(stack);
    return diff;
  }

  beforeAll(async () => {
    await checkOutReleased(project, releasedWithResults);
    writeFiles("Zq7_first");
    project.configure(stack, site.config());
    await command("pulumi", "config", "set", "--secret", "--path", "secrets.token", "token");
    await site.setSecrets?.();
    await command("start");
  });

  test("the upgrade encrypts the values, and the apps' containers stay", async () => {
    expect(stateText()).toContain("Zq7_first");
    const before = await site.instances();
    expect(before).not.toEqual([]);
    updateWithImage(project);
    writeFiles("Zq7_first");
    await startWithPlan();
    expect(await site.instances()).toEqual(before);
    await command("status");
    await command("drift");
  });

  test("a new password replaces them, and is printed nowhere", async () => {
    const before = await site.instances();
    writeFiles("Zq7_{{second");
    expect(await startWithPlan()).not.toContain("Zq7_");
    // The job scheduler removes a job's previous container, a moment later.
    const remaining = async () => (await site.instances()).filter((id) => before.includes(id));
    await expect.poll(remaining, { timeout: 30_000 }).toEqual([]);
    // Only the exact value is masked as a whole.
    const logs = await command("logs");
    expect(logs).toMatch(/ PASSWORD=\[secret\]\n/);
    expect(logs).not.toContain("Zq7_");
  });
}
