import { mkdirSync, rmSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { parse, stringify } from "yaml";
import { copyImage } from "../../../../lib/apps/compose/dataMoves.ts";
import { findCompose } from "../../../../lib/apps/compose/read.ts";
import { run } from "../../../../lib/system/run.ts";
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
  // The volume with options stays where it is, so its copy command is skipped.
  const commands = () =>
    printed.match(/(?<=^ {4})docker.*/gm)!.filter((line) => !line.includes("front-1-nas"));
  const driverOptions = () => ({ type: "none", o: "bind", device: project.path("nas") });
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
      front: {
        ...common,
        image: `${stack}-front`,
        build: "front",
        command: ["sleep", "1d"],
        volumes: ["www:/www:ro", "nas:/nas"],
      },
    };
    mkdirSync(driverOptions().device);
    const volumes = { www: {}, nas: { driver_opts: driverOptions() } };
    project.write("site/compose.yaml", stringify({ name: stack, services, volumes }));
    mkdirSync(project.path("site/front"));
    project.write("site/front/Dockerfile", `FROM ${image}\nRUN touch /rebuilt\n`);
    await sh(`docker tag ${image} ${stack}-front`);
    await compose("up --detach --no-build");
    await sh(
      `docker create --name ${stack}-backup -v ${stack}_www:/a:ro -v ${project.dir}:/b:ro ${image} true`,
    );
  });

  afterAll(async () => {
    await sh(
      `docker rm ${stack}-backup; docker ps -aq -f label=serf.stack=${stack} | xargs -r docker rm -f`,
    );
    await compose("down --volumes");
    await sh(
      `docker volume rm -f serf-${stack}-web-0-www serf-${stack}-web-1-data serf-${stack}-front-1-nas`,
    );
    const tags = printed.match(/(?<=docker tag \w+ )[^\s`]+/g) ?? [];
    await sh(`docker rmi ${stack}-front ${tags.join(" ")} || true`);
  });

  test("the import names the backup tool for both sources", async () => {
    printed = await importFile(2);
    expect(printed.match(new RegExp(`mounted by .*${stack}-backup`, "g"))).toHaveLength(2);
    await serf(0, "preview", /run `npm run preview -- (\S+) --stack/.exec(printed)![1]!);
    for (const line of commands()) await sh(line);
    const [, kept] = /keep it there: create (\S+) with the same ones/.exec(printed)!;
    const options = Object.entries(driverOptions()).map(([key, value]) => `--opt ${key}=${value}`);
    await sh(`docker volume create ${options.join(" ")} ${kept!}`);
  });

  test("after Compose has run again, the preview warns, and passes with the advised edits", async () => {
    await new Promise((resolve) => setTimeout(resolve, 1000)); // The resolution of a volume's time.
    await sh(/(?<=`)docker update .*(?=`)/.exec(printed)![0]);
    await compose("exec -T web touch /www/late");
    edit((groups) => followEdits(printed, groups));
    const [, tagging, group, entry] =
      /that ran, run `(.+?)`, and replace groups\.(\w+)\.app\.build by `(.+?)`/.exec(printed)!;
    await sh(tagging!);
    edit((groups) => void Object.assign(groups[group!]!.app, { build: undefined }, parse(entry!)));
    await sh(/undo that with `(.+?)`/.exec(printed)![1]!);
    project.write(`policy/config/${stack}.json`, JSON.stringify(relaxedPolicies(printed)));
    project.write("site/.env", "DB_PASSWORD=second-value\nMODE=plain\n");
    const output = await serf(1, "preview");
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

  test("a volume that was created with the same options keeps its data where it was", async () => {
    await inApp("front", "sh -c 'echo kept > /nas/file'");
    expect(project.read("nas/file")).toBe("kept\n");
    await serf(0, "pulumi", "preview", "--refresh", "--expect-no-changes");
  });

  test("an app that Compose has built keeps the image that ran", async () => {
    expect(await inApp("front", "ls /")).not.toContain("rebuilt");
  });

  test("two versions never write to the kept folder together", async () => {
    edit((groups) => Object.assign(groups["web"]!.app, { environment: { VERSION: "2" } }));
    await serf(0, "start");
    expect(project.read("site/data/rows")).toMatch(/^(1\n)+(2\n)+$/);
  });
});
