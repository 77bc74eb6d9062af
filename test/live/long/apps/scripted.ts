import { parse, stringify } from "yaml";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { PlainPulumi } from "../../support/plainPulumi.ts";
import { containersWith } from "../../support/inspect.ts";
import type { Project } from "../../support/project.ts";

/** Keeps a script's container running until it is told to stop. */
export const idle = "trap 'exit 0' TERM; while :; do sleep 1 & wait $!; done";

/** Serves `$VERSION` at these ports. */
export const serve = (...ports: readonly number[]) =>
  `mkdir -p /www; echo "$VERSION" > /www/index.html; ${ports.map((port) => `httpd -p ${port} -h /www`).join("; ")}; ${idle}`;

/** Serves `$VERSION` at port 8000, only at the address to which this name leads. */
export const serveAt = (name: string) =>
  `address=$(nslookup -type=a ${name}. | sed -n 's/^Address: //p' | tail -n 1)
mkdir -p /www; echo "$VERSION" > /www/index.html; httpd -p "$address:8000" -h /www || exit 1; ${idle}`;

/** A reverse proxy at port 8000 that resolves its upstream only once, as nginx does. */
export const proxyTo = (group: string) =>
  `address=$(nslookup -type=a ${group}. | sed -n 's/^Address: //p' | tail -n 1); [ -n "$address" ] || exit 1
mkdir -p /www/cgi-bin; cat > /www/cgi-bin/index.cgi << END
#!/bin/sh
page=\\$(timeout 3 wget -qO- http://$address:8000/) && status="200 OK" || status="502 Bad Gateway"
printf 'HTTP/1.1 %s\\r\\nconnection: close\\r\\n\\r\\n%s' "\\$status" "\\$page"
END
chmod +x /www/cgi-bin/index.cgi; httpd -p 8000 -h /www; ${idle}`;

/** A group whose app runs a script. */
export function scriptedGroup(script: string, app: object = {}, count = 1) {
  const command = ["sh", "-c", script];
  return { count, app: { build: "./plain", command, startTimeout: 4, stopTimeout: 2, ...app } };
}

/** Reads and reaches the running apps of a stack. */
export class RunningApps {
  protected readonly stack: string;

  constructor(stack: string) {
    this.stack = stack;
  }

  running(group: string): Promise<string[]> {
    return containersWith(this.stack, { role: "app", group });
  }

  /** Runs a script in a running instance of a group. */
  async exec(group: string, script: string): Promise<string> {
    const [instance = ""] = await this.running(group);
    return (await docker(["exec", instance, "sh", "-c", script], 60_000)).trim();
  }

  /** The response that another container on the cluster's network gets from `HOST:PORT`; `down` if there is none. */
  async get(place: string): Promise<string> {
    const get = [
      "exec",
      `serf-${this.stack}-seed`,
      "timeout",
      "5",
      "wget",
      "-qO-",
      `http://${place}`,
    ];
    return (await docker(get).catch(() => "down")).trim();
  }
}

/** A stack whose apps are shell scripts in one small image. */
export class ScriptedStack extends RunningApps {
  readonly pulumi: PlainPulumi;
  readonly #project: Project;

  constructor(project: Project, stack: string) {
    super(stack);
    this.pulumi = new PlainPulumi(project, stack);
    this.#project = project;
    this.writeImage("plain");
  }

  writeImage(folder: string, ...steps: readonly string[]): void {
    this.#project.writeImage(folder, steps);
  }

  /** Builds a version of a base image outside the stack, tagged `NAME:VERSION` and `NAME`. */
  async buildBaseImage(name: string, version: number): Promise<void> {
    const from = await busyboxImage();
    this.writeImage("base", `ENV BASE=${version}`);
    const options = [
      `--tag=${name}`,
      `--tag=${name}:${version}`,
      `--build-arg=RUNTIME_IMAGE=${from}`,
    ];
    await docker(["build", "--quiet", ...options, this.#project.path("base")], 60_000);
  }

  declare(groups: object, others: object = {}): void {
    this.#project.configure(this.stack, { hostAgent: false, joiners: 0, groups, ...others });
  }

  /** Changes only the groups, so that the secrets in the stack's file stay. */
  declareGroups(groups: object): void {
    const name = `Pulumi.${this.stack}.yaml`;
    const file = parse(this.#project.read(name)) as { config: Record<string, unknown> };
    file.config["serf:groups"] = groups;
    this.#project.write(name, stringify(file, { aliasDuplicateObjects: false }));
  }

  start(): Promise<string> {
    return this.#project.succeed("start", "--stack", this.stack);
  }

  refuse(): Promise<string> {
    return this.#project.refuse("start", "--stack", this.stack);
  }
}
