import { expect, test } from "vitest";
import { describeUnless } from "../support/describeUnless.ts";
import { whyHostsUnavailable } from "../support/hosts/site.ts";
import {
  filesWith,
  marker,
  printSecrets,
  setSecrets,
  withSecrets,
} from "../support/markedSecrets.ts";
import { stackOnBed } from "./bedStack.ts";

// A service that prints its secrets. Swarm does not reveal them, so they are masked from the configuration or the state.

const stack = "e2e-output-services";

describeUnless(whyHostsUnavailable(), "the output of an app's service", () => {
  const { bed, project, onBed } = stackOnBed(stack, { engines: 1, managers: 1 });

  async function configure(
    script: string,
    convergenceTimeout = 120,
    startTimeout = 5,
  ): Promise<void> {
    project.writeImage("plain", []);
    const command = ["sh", "-c", `${printSecrets}; ${script}`];
    const app = {
      build: "./plain",
      command,
      port: 8000,
      init: true,
      startTimeout,
      ...withSecrets,
    };
    const groups = { web: { count: 1, app } };
    project.configure(stack, { ...bed.serviceSettings, joiners: 0, convergenceTimeout, groups });
    await setSecrets(project, stack);
  }

  function expectMasked(output: string): void {
    expect(output).toContain("key: [secret]");
    expect(output).not.toContain(marker);
    expect(filesWith(project, marker)).toEqual([]);
  }

  test("has no secret in `logs`", async () => {
    await configure("httpd -f -p 8000");
    await project.succeed("start", "--stack", stack);
    expectMasked(await project.succeed("logs", "--stack", stack, "--apps"));
  });

  test("has no secret in the saved plan of a new version, which applies", async () => {
    await configure("httpd -f -v -p 8000");
    expect(
      await project.succeed("preview", "--stack", stack, "--save-plan", "plan.json"),
    ).toContain("replace");
    await project.succeed("start", "--stack", stack, "--plan", "plan.json");
    expect(filesWith(project, marker, "plan.json")).toEqual([]);
    await onBed.expectNoChange();
  });

  test.each([
    ["does not answer", "sleep 1000"],
    ["exits", "exit 1"],
  ])("has no secret in the error about a version that %s", async (_, script) => {
    await configure(script, 30);
    expectMasked(await project.refuse("start", "--stack", stack));
  });

  test("is preceded by a line that says what `up` waits for", async () => {
    await configure("sleep 2000", 30, 25);
    expect(await project.refuse("start", "--stack", stack)).toMatch(/web\S*: .*; waiting\./);
  });

  test("is quoted also after Swarm has removed the task that was seen running", async () => {
    await configure("sleep 2; exit 1", 60, 35);
    expectMasked(await project.refuse("start", "--stack", stack));
  });
});
