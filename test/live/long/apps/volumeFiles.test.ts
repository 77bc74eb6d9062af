import { mkdirSync, rmSync } from "node:fs";
import { dirname } from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import { projectWith } from "../../support/stack.ts";
import { idle, scriptedGroup, ScriptedStack } from "./scripted.ts";

// A volume has the declared files and what the app wrote, and nothing else. The tests run in order.

const stack = "e2e-volume-files";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new ScriptedStack(project, stack);

function writeFolder(files: Readonly<Record<string, string>>): void {
  rmSync(project.path("conf"), { recursive: true, force: true });
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(project.path("conf", name)), { recursive: true });
    project.write(`conf/${name}`, text);
  }
}

/** The files below a folder of the app, with their content. */
async function filesIn(folder: string): Promise<Record<string, string>> {
  const script = `cd ${folder} && find . -type f | while read -r name; do echo "\${name#./}=$(cat "$name")"; done`;
  const lines = (await site.exec("web", script)).split("\n").filter(Boolean);
  return Object.fromEntries(lines.map((line) => line.split("=") as [string, string]));
}

/** Where `web` sees the copies of the folder: in its own volume, in a shared one, and the job's in the shared one. */
const copies = ["/own/conf", "/shared/conf", "/shared/job"];

async function expectFiles(files: Readonly<Record<string, string>>): Promise<void> {
  for (const folder of copies) expect(await filesIn(folder), folder).toEqual(files);
}

function declare({ script = idle, hasFiles = true } = {}): void {
  const files = (...paths: string[]) =>
    hasFiles && { files: Object.fromEntries(paths.map((path) => [path, "./conf"])) };
  const groups = {
    web: scriptedGroup(script, {
      minUptime: 1,
      release: ["sh", "-c", "ls /shared/conf > /shared/seen"],
      secrets: ["blank"],
      volumes: { own: "/own" },
      sharedVolumes: { all: "/shared" },
      ...files("/own/conf", "/shared/conf", "/etc/conf"),
    }),
    report: scriptedGroup("true", {
      schedule: "@yearly",
      sharedVolumes: { "web/all": "/mnt" },
      ...files("/mnt/job"),
    }),
  };
  site.declareGroups(groups);
}

describe("a folder in files that lies in a volume", () => {
  const first = { kept: "1", deleted: "1", edited: "1", "a/b": "1", c: "1", ".gitkeep": "" };
  const second = { kept: "2", a: "2", "c/d": "2", ".gitkeep": "" };
  const ofApp = { edited: "app", upload: "app" };

  beforeAll(async () => {
    site.declare({});
    const secret = ["config", "set", "--secret", "--path", "secrets.blank", "", "--stack", stack];
    await project.succeed("pulumi", ...secret);
  });

  function deploy(options?: Parameters<typeof declare>[0], isAccepted = true) {
    declare(options);
    return isAccepted ? site.start() : site.refuse();
  }

  test("arrives with its empty files, as does an empty secret", async () => {
    writeFolder(first);
    await deploy();
    await expectFiles(first);
    expect(await site.exec("web", "stat -c %s /etc/conf/.gitkeep /run/secrets/blank")).toBe("0\n0");
    for (const folder of copies) {
      await site.exec("web", `cd ${folder}; echo app > edited; echo app > upload`);
    }
  });

  test("is as before after a failed release", async () => {
    writeFolder(second);
    expect(await deploy({ script: "exit 1" }, false)).toContain("is still serving");
    await expectFiles({ ...first, ...ofApp });
  });

  test("loses the deleted files, but not those that the app wrote or changed", async () => {
    // As if an earlier version had deployed the app.
    await site.exec("web", "rm /own/.serf-files.web.json");
    await deploy();
    await expectFiles({ ...second, ...ofApp });
    expect(await site.exec("web", "cat /shared/seen")).not.toContain("deleted");
    await project.expectNoChange(stack);
  });

  test("goes with the setting, also if the stack was stopped in between", async () => {
    await project.succeed("stop", "--stack", stack);
    await deploy({ hasFiles: false });
    await expectFiles(ofApp);
    expect(await site.exec("web", "find /own /shared -name '.serf*'")).toBe("");
  });
});
