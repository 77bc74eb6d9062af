import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { membersIn, withStatus } from "../../support/inspect.ts";
import { atOnce, PlainPulumi } from "../../support/plainPulumi.ts";
import { projectWith } from "../../support/stack.ts";

// What reviews, `status` and `drift` say of a stack that plain Pulumi deploys, also after it has failed. The tests run in
// order. `test/unit/lib/review` has every setting.

const stack = "e2e-said";
const web = `serf-${stack}-web-1`;

const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const pulumi = new PlainPulumi(project, stack);

const set = (...args: string[]) => pulumi.succeed("config", "set", "--path", ...args);
const command = (code: number, ...args: [string, ...string[]]) =>
  project.exit(code, ...args, "--stack", stack);

beforeAll(async () => {
  const workload = {
    image: await busyboxImage(),
    command: ["sh", "-c", "exec httpd -f -p 8000"],
    port: 8001,
    user: "101",
    secretEnvironment: { PASSWORD: "password" },
  };
  const groups = { web: { count: 1, workload } };
  project.configure(stack, { hostAgent: false, convergenceTimeout: 15, groups });
  await pulumi.select();
  await set("--secret", "secrets.password", "first-marker");
});

test("after a failed first `up`, status does not say that the stack is not up", async () => {
  expect(await pulumi.fail("up", ...atOnce)).toContain("A workload is not ready");
  expect(await command(1, "status")).toContain(
    `The first \`up\` of stack ${stack} has not completed`,
  );
  await set("groups.web.workload.port", "8000");
  await pulumi.succeed("up", ...atOnce);
});

test("a review names the settings, and a plain preview warns of the workload's files", async () => {
  await pulumi.succeed("config", "rm", "--path", "groups.web.workload.user");
  await set("agent.reconnect_timeout", "1h");
  await set("--secret", "secrets.password", "second-marker");
  const plan = project.path("plan.json");
  const review = await command(0, "preview", "--summary");
  expect(review).toMatch(/-seed +is replaced +at once +agent\n/);
  expect(review).toMatch(
    /-web-1 +is replaced +at once +agent, groups.web.workload.user, secrets\n/,
  );
  expect(review).toContain("CAUTION: groups.web.workload.user is removed: instead of 101");
  expect(review).toMatch(/\nagent.reconnect_timeout +\(not set\) +1h\n/);
  expect(review).toMatch(/\nsecrets.password +\(hidden\) +\(hidden\)\n/);
  expect(review.match(/loses its files/g)).toHaveLength(1);
  expect(await pulumi.succeed("preview", "--save-plan", plan)).toMatch(
    /warning: .*\n(.*\n)* *CAUTION: The workload of web .* loses its files/,
  );
  await pulumi.succeed("up", ...atOnce, "--plan", plan);
  expect(await command(0, "preview", "--offline", "--summary")).toMatch(
    /Nothing changes.\n(Advised.*\n)*Resources/,
  );
});

test("after an `up` that failed on tags the stack is unhealthy, and the review still lists the change", async () => {
  await docker(["exec", web, "serf", "tags", "-set", `own=${"x".repeat(450)}`]);
  await set("tags.zone", "y".repeat(70));
  expect(await pulumi.fail("up", ...atOnce)).toContain("wrong tags");
  expect(await command(1, "status")).toMatch(/unhealthy[^]*-web-1 has wrong tags/);
  expect(await command(0, "preview", "--offline", "--summary")).toMatch(/\ntags.zone +\(not set\)/);
});

test("a line break in a member's name adds no row to drift", async () => {
  const name = "guest\ncontainer x";
  const serf = "/usr/local/libexec/serf";
  const agent = `cp /etc/serf/config/keyring /tmp/keys; exec ${serf} agent -keyring-file=/tmp/keys "$@"`;
  const options = [
    `-node=${name}`,
    "-bind=0.0.0.0:7950",
    "-rpc-addr=127.0.0.1:7374",
    `-join=${web}:7946`,
  ];
  await docker(["exec", "--detach", web, "sh", "-c", agent, "sh", ...options]);
  const alive = async () => withStatus(await membersIn(web), "alive");
  await expect.poll(alive, { timeout: 20_000 }).toContain(name);
  const drift = await command(1, "drift");
  expect(drift).toMatch(/^member guest\\ncontainer x +not of this stack/m);
});
