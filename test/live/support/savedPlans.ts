/** Saved plans under Pulumi's own commands. The tests follow one stack, and run in order. */
import { beforeAll, expect, test } from "vitest";
import { processLimit } from "../../../lib/cluster/containers/description.ts";
import { docker } from "../../support/docker.ts";
import { containersOf, containersWith, fieldOf } from "./inspect.ts";
import { selfSigned } from "./pebble/pebble.ts";
import { atOnce, PlainPulumi } from "./plainPulumi.ts";
import { projectWith, temporaryFolder } from "./stack.ts";

const password = "correct-horse-battery";

/**
 * Declares the tests. Between them, they leave every kind of input unknown in a plan: the generated keys, the IDs of
 * containers, and the input of a release, which is a secret because it has a certificate.
 *
 * @param port the balancer's; the next one is used too.
 * @param variables returns the user's environment, which may select another Pulumi.
 */
export function testSavedPlans(
  stack: string,
  port: number,
  variables: () => Record<string, string> = () => ({}),
) {
  const project = projectWith({ [stack]: {} }, { isUp: false });
  const pulumi = new PlainPulumi(project, stack);
  const folder = temporaryFolder();
  const member = (name: string) => `serf-${stack}-${name}`;

  async function configure(settings: Readonly<Record<string, string | number>>): Promise<void> {
    const pairs = Object.entries(settings).map(([key, value]) => `--plaintext=${key}=${value}`);
    await pulumi.succeed("config", "set-all", "--path", ...pairs);
  }

  /** Returns the diff of the preview. */
  async function saveAndApply(): Promise<string> {
    const diff = await pulumi.succeed("preview", "--diff", "--save-plan", "plan.json");
    const output = await pulumi.succeed("up", "--plan", "plan.json", ...atOnce);
    const keyring = await docker(["exec", member("seed"), "cat", "/etc/serf/config/keyring"]);
    const secrets = [password, "PRIVATE KEY", ...(JSON.parse(keyring) as string[])];
    const texts = {
      diff,
      output,
      plan: project.read("plan.json"),
      state: await pulumi.succeed("stack", "export"),
    };
    const leaks = Object.entries(texts).flatMap(([place, text]) =>
      secrets.filter((secret) => text.includes(secret)).map((secret) => `${secret} in ${place}`),
    );
    expect(leaks).toEqual([]);
    return diff;
  }

  beforeAll(async () => {
    const serve = "cp /run/secrets/password index.html && exec httpd -f -p 8000";
    const steps = ["WORKDIR /www", `CMD ${JSON.stringify(["sh", "-c", serve])}`];
    project.writeImage("server", steps);
    const program = { build: "./server", port: 8000, secrets: ["password"], stopTimeout: 1 };
    project.configure(stack, {
      joiners: 1,
      groups: {
        web: { count: 1, app: { ...program, check: "/" } },
        db: { count: 1, workload: program },
      },
      balancer: { port, tls: { port: port + 1, certificate: "site" } },
    });
    project.variables = variables();
    await pulumi.select();
    const { certificate, key } = await selfSigned(folder, "site.example");
    const secrets = [`secrets.password=${password}`, `secrets.site=${certificate}${key}`];
    await pulumi.succeed(
      "config",
      "set-all",
      "--path",
      ...secrets.map((pair) => `--secret=${pair}`),
    );
  });

  test("the first up applies its plan", async () => {
    await saveAndApply();
    expect(await containersWith(stack, { role: "app" })).toHaveLength(1);
  });

  test("a plan replaces and adds members, a workload and an app, and rotates the key", async () => {
    const before = await containersOf(stack);
    await configure({
      joiners: 2,
      keyRotation: 1,
      "limits.memory": 96,
      "groups.db.count": 2,
      "groups.db.workload.environment.VERSION": "two",
      "groups.web.app.environment.VERSION": "two",
    });
    const diff = await saveAndApply();
    const after = await containersOf(stack);
    for (const name of ["seed", "joiner-1", "joiner-2", "db-1", "db-2"].map(member)) {
      expect(after[name], name).not.toBe(before[name]);
    }
    for (const name of ["seed", "joiner-1", "joiner-2"].map(member)) {
      expect(await fieldOf(name, "HostConfig.PidsLimit"), name).toBe(String(processLimit));
    }
    const [app = ""] = await containersWith(stack, { role: "app" });
    expect(await fieldOf(app, "Config.Env")).toContain("VERSION=two");
    // The previous input of the convergence check would fill the screen.
    expect(diff).not.toMatch(/\bviews\b/);
  });

  test("nothing is left to change", async () => {
    await pulumi.succeed("preview", "--refresh", "--expect-no-changes");
  });

  return { pulumi };
}
