import { beforeAll, expect, test } from "vitest";
import { atOnce, PlainPulumi } from "../../support/plainPulumi.ts";
import { projectWith } from "../../support/stack.ts";

// What a reviewer sees who has only `pulumi preview --diff`.

const stack = "e2e-plain-diffs";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const pulumi = new PlainPulumi(project, stack);

function writeVersion(version: string): void {
  const run = `# ${version}\nexec httpd -f -p 8000\n`;
  project.writeImage("api", ["COPY run /run.sh", "VOLUME /data", 'CMD ["sh", "/run.sh"]'], { run });
  project.write("web.env", `PASSWORD=${version}-marker\n`);
}

beforeAll(async () => {
  writeVersion("first");
  project.write("peers.tmpl", '{{ range members "my-api" }}{{ .Name }}{{ end }}\n');
  const templates = { "/var/lib/serf/peers": { source: "peers.tmpl", reload: "true" } };
  const groups = {
    "my-api": { count: 1, workload: { build: "./api", port: 8000, templates } },
    web: { count: 1, app: { build: "examples/web", port: 8000, envFile: "web.env" } },
  };
  project.configure(stack, { joiners: 0, tags: { zone: "east" }, groups });
  await pulumi.select();
  await pulumi.succeed("up", ...atOnce);
});

test("a diff removes nothing that stays, has the review's verdict, and its plan applies", async () => {
  writeVersion("second");
  await pulumi.succeed("config", "set", "--path", "tags.zone", "west");
  const diff = await pulumi.succeed("preview", "--diff", "--save-plan", "plan.json");
  expect(diff).not.toMatch(/- (apps|containers|displaces|volumes) *:/);
  expect(diff).not.toMatch(/\(hidden\)|-marker|eventHandlers/);
  expect(diff).toContain('zone: "east" => "west"');

  const review = await project.succeed("preview", "--summary", "--stack", stack);
  const sentences = review.match(/^(The (app|workload)|CAUTION).*/gm)!;
  expect(sentences[0]).toContain(
    "The workload my-api gets a new image. The app web is redeployed.",
  );
  for (const sentence of sentences) expect(diff).toContain(sentence);

  await pulumi.succeed("up", "--plan", "plan.json", ...atOnce);
  expect(await pulumi.succeed("preview", "--expect-no-changes")).not.toContain("Diagnostics");
});
