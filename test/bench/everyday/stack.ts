/** A stack with two handlers and one declared event, which a user changes and deploys with the npm scripts. */
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parse } from "yaml";
import { stack } from "../support/place.ts";
import { configurationOf, type ProjectCopy, runScript } from "../support/projectCopy.ts";

/** The settings for a number of members. */
type Members = (count: number, copy: ProjectCopy) => object;

export interface Shape {
  readonly title: string;
  readonly count: number;
  readonly members: Members;
}

const joiners: Members = (count) => ({ joiners: count });

const workloads: Members = (count, { root }) => {
  const templates = { "/var/lib/serf/members": { source: "./members.tmpl" } };
  const workload = { build: join(root, "examples/web"), port: 8000, minUptime: 0, templates };
  return { groups: { web: { count, workload } } };
};

export const shapes: Readonly<Record<string, Shape>> = {
  small: { title: "3 joiners", count: 3, members: joiners },
  large: { title: "100 joiners", count: 100, members: joiners },
  workloads: { title: "20 workloads with templates", count: 20, members: workloads },
};

const template = `{{ range members "web" }}{{ .Name }} {{ .Endpoint }}\n{{ end }}`;

export class EverydayStack {
  /** What the changes edit. Each is a number that only has to differ from the last one. */
  readonly values: { tag: number; script: number; payload: number; count: number };
  maxUnavailable: number | "all" = "all";
  readonly #copy: ProjectCopy;
  readonly #shape: Shape;

  constructor(copy: ProjectCopy, shape: Shape) {
    this.#copy = copy;
    this.#shape = shape;
    this.values = { tag: 1, script: 1, payload: 1, count: shape.count };
  }

  /** Writes the project's files. */
  async save(): Promise<void> {
    const { dir } = this.#copy;
    const { tag, script, payload, count } = this.values;
    const file = join(dir, `Pulumi.${stack}.yaml`);
    const settings = {
      ...this.#shape.members(count, this.#copy),
      convergenceTimeout: 300,
      maxUnavailable: this.maxUnavailable,
      keyRotation: await keyRotationIn(file),
      tags: { revision: `r${tag}` },
      handlerFolder: "./handlers",
      handlers: { deploy: { on: "user:deploy" }, revision: { on: "query:revision" } },
      events: [{ name: "deploy", payload: `v${payload}` }],
    };
    await mkdir(join(dir, "handlers"), { recursive: true });
    // An edit of `deploy` would also run its event again, which the change of a payload measures.
    const handlers = { deploy: 'cat > "$SERF_DATA/version"', revision: `echo ${script}` };
    for (const [name, line] of Object.entries(handlers)) {
      await writeFile(join(dir, "handlers", name), `#!/bin/sh\n${line}\n`, { mode: 0o755 });
    }
    await writeFile(join(dir, "members.tmpl"), template);
    await writeFile(file, configurationOf(settings));
  }

  /** Runs an npm script, and returns its seconds. */
  async time(script: string, ...args: string[]): Promise<number> {
    const start = performance.now();
    await runScript(this.#copy, script, ...args);
    return (performance.now() - start) / 1000;
  }
}

/** `rotate-key` writes that setting. */
async function keyRotationIn(file: string): Promise<unknown> {
  const text = await readFile(file, "utf8").catch(() => "config: {}");
  return (parse(text) as { config: Record<string, unknown> }).config["serf:keyRotation"];
}
