import { mkdirSync, rmSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { parse, stringify } from "yaml";
import { copyImage } from "../../../../lib/apps/compose/dataMoves.ts";
import { findCompose } from "../../../../lib/apps/compose/read.ts";
import { run } from "../../../../lib/host/run.ts";
import { followEdits, type Groups, relaxedPolicies } from "../../../support/importAdvice.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { containersWith } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

// A move that is given up and repeated, with the commands and edits that are printed. The tests run in order.

const stack = "e2e-second-attempt";
const stackFile = `Pulumi.${stack}.yaml`;
const program = await findCompose().catch(() => undefined);

describeUnless(program ? undefined : "Docker Compose is not installed", "a second move", () => {
  const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
  const serf = (code: number, ...args: [string, ...string[]]) =>
    project.exit(code, ...args, "--stack", stack);
  const importFile = (code: number) => serf(code, "import", project.path("site/compose.yaml"));
  let image: string;
  let printed: string;

  const sh = (line: string) =>
    run("sh", ["-c", line.replace(` ${copyImage} `, ` ${image} `)], { timeout: 120_000 });
  const compose = (args: string) =>
    sh(`${program!.join(" ")} -f ${project.path("site/compose.yaml")} ${args}`);
  const commands = () => printed.match(/(?<=^ {4})docker.*/gm)!;
  const inApp = async (group: string, line: string) =>
    sh(`docker exec ${(await containersWith(stack, { role: "app", group }))[0]!} ${line}`);

  function edit(change: (groups: Groups) => void): void {
    const file = parse(project.read(stackFile)) as { config: Record<string, unknown> };
    change(file.config["serf:groups"] as Groups);
    Object.assign(file.config, { "serf:hostAgent": false, "serf:joiners": 0 });
    project.write(stackFile, stringify(file));
  }

  beforeAll(async () => {
    image = await busyboxImage();
    rmSync(project.path(stackFile));
    mkdirSync(project.path("site/data"), { recursive: true });
    project.write("site/key.pem", "private");
    project.write("site/.env", "DB_PASSWORD=first-value\nMODE=plain\n");
    const common = { image, restart: "always", stop_grace_period: "1s" };
    const services = {
      web: {
        ...common,
        command: ["sh", "-c", "while sleep 1; do echo $$VERSION >> /data/rows; done"],
        environment: { VERSION: "1" },
        env_file: ".env",
        volumes: ["./data:/data", "www:/www", "./key.pem:/www/key.pem:ro"],
      },
      front: { ...common, command: ["sleep", "1d"], volumes: ["www:/www:ro"] },
    };
    project.write("site/compose.yaml", stringify({ name: stack, services, volumes: { www: {} } }));
    await compose("up --detach");
    await sh(
      `docker create --name ${stack}-backup -v ${stack}_www:/a:ro -v ${project.dir}:/b:ro ${image} true`,
    );
  });

  afterAll(async () => {
    await sh(
      `docker rm ${stack}-backup; docker ps -aq -f label=serf.stack=${stack} | xargs -r docker rm -f`,
    );
    await compose("down --volumes");
    await sh(`docker volume rm -f serf-${stack}-web-0-www serf-${stack}-web-1-data`);
    await sh(`docker rmi ${/docker tag \w+ (\S+)/.exec(printed)?.[1] ?? ""} || true`);
  });

  test("the import names the backup tool for both sources", async () => {
    printed = await importFile(2);
    expect(printed.match(new RegExp(`mounted by .*${stack}-backup`, "g"))).toHaveLength(2);
    for (const line of commands()) await sh(line);
  });

  test("after Compose has run again, the preview warns, and passes with the advised edits", async () => {
    await new Promise((resolve) => setTimeout(resolve, 1000)); // The resolution of a volume's time.
    await sh(/(?<=`)docker update .*(?=`)/.exec(printed)![0]);
    await compose("exec -T web touch /www/late");
    edit((groups) => followEdits(printed, groups));
    await sh(/undo that with `(.+?)`/.exec(printed)![1]!);
    project.write(`policy/config/${stack}.json`, JSON.stringify(relaxedPolicies(printed)));
    project.write("site/.env", "DB_PASSWORD=second-value\nMODE=plain\n");
    const output = await serf(0, "preview");
    expect(output).toContain(`since it ran again: serf-${stack}-web-0-www.`);
    expect(output).toContain("whose DB_PASSWORD has no effect");
  });

  test("the second attempt has the late file, and the private one stays private", async () => {
    await expect(sh(commands().find((line) => line.includes("web-0-www"))!)).rejects.toThrow(
      "Run the import",
    );
    await sh(/current data, run `(.+?)`/.exec(await importFile(1))![1]!);
    for (const line of commands().filter((line) => !line.includes("web-1-data"))) await sh(line);
    expect(await serf(0, "start")).not.toContain("These volumes");
    expect(await inApp("front", "cat /www/late /www/key.pem")).toBe("");
    expect(await inApp("web", "cat /www/key.pem")).toBe("private");
  });

  test("two versions never write to the kept folder together", async () => {
    edit((groups) => Object.assign(groups["web"]!.app, { environment: { VERSION: "2" } }));
    await serf(0, "start");
    expect(project.read("site/data/rows")).toMatch(/^(1\n)+(2\n)+$/);
  });
});
