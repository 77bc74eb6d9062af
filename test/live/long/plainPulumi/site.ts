import { docker } from "../../../support/docker.ts";
import { PlainPulumi } from "../../support/plainPulumi.ts";
import { containersWith } from "../../support/inspect.ts";
import type { Project } from "../../support/project.ts";

/**
 * Serves its version, unless that begins with `bad`: then it runs but never responds. With a volume, it signs the
 * volume, and leaves a file there if another container does so while it is still running.
 */
const entry = `
trap 'exit 0' TERM
mkdir -p /www && echo "$VERSION" > /www/index.html
case "$VERSION" in bad*) ;; *) httpd -p 8000 -h /www ;; esac
signature=$(cat /proc/sys/kernel/random/uuid)
[ -d /data ] && echo "$signature" > /data/writer
while :; do
  [ -d /data ] && [ "$(cat /data/writer)" != "$signature" ] && touch /data/two-writers
  sleep 0.2 & wait $!
done`;

export const groups = ["web", "db"] as const;

export type Group = (typeof groups)[number];

export type Versions = Readonly<Record<Group, string>>;

/** A web app with two instances behind a balancer, and a database with a volume. */
export class Site {
  readonly pulumi: PlainPulumi;
  readonly url: string;
  readonly #project: Project;
  readonly #stack: string;
  readonly #port: number;

  constructor(project: Project, stack: string, port: number) {
    this.pulumi = new PlainPulumi(project, stack);
    this.url = `http://127.0.0.1:${port}/`;
    this.#project = project;
    this.#stack = stack;
    this.#port = port;
  }

  /** Changes an app's image through a file in its folder. */
  writeImage(group: Group, content: string): void {
    const steps = ["COPY entry content /", 'ENTRYPOINT ["sh", "/entry"]'];
    this.#project.writeImage(group, steps, { entry, content });
  }

  /**
   * @param db more settings of the database.
   * @param others more groups.
   */
  declare(versions: Versions, startTimeout = 4, db: object = {}, others: object = {}): void {
    const app = (group: Group) => ({
      build: `./${group}`,
      port: 8000,
      check: "/",
      environment: { VERSION: versions[group] },
      startTimeout,
      stopTimeout: 2,
    });
    this.#project.configure(this.#stack, {
      hostAgent: false,
      joiners: 0,
      groups: {
        web: { count: 2, app: app("web") },
        db: { count: 1, app: { ...app("db"), internal: true, volumes: { data: "/data" }, ...db } },
        ...others,
      },
      balancer: { port: this.#port },
    });
  }

  /** The apps' responses; `down` for an app that does not respond. */
  async answers(): Promise<Versions> {
    const responses = await Promise.all([1, 2, 3, 4].map(() => fetch(this.url)));
    const web = await Promise.all(
      responses.map((response) => (response.ok ? response.text() : Promise.resolve("down"))),
    );
    const get = ["timeout", "5", "wget", "-qO-", "http://db:8000"];
    const db = await docker(["exec", `serf-${this.#stack}-seed`, ...get]).catch(() => "down");
    return { web: [...new Set(web.map((text) => text.trim()))].join(" "), db: db.trim() };
  }

  running(group: Group): Promise<string[]> {
    return containersWith(this.#stack, { role: "app", group });
  }

  /** The containers of bad versions that run, or that Docker would start with the host. */
  async liveBadContainers(): Promise<string[]> {
    const all = await containersWith(this.#stack, { role: "app" }, "--all");
    const format = "{{.Name}} {{.State.Status}} {{.HostConfig.RestartPolicy.Name}} {{.Config.Env}}";
    const lines = (await docker(["inspect", "--format", format, ...all])).split("\n");
    return lines.filter((line) => / (running \w+|exited always) .*VERSION=bad/.test(line));
  }

  async hadTwoWriters(): Promise<boolean> {
    const [db = ""] = await containersWith(this.#stack, { group: "db", role: "app" }, "--all");
    const files = await docker(["cp", `${db}:/data`, "-"]);
    return files.includes("data/two-writers");
  }

  /** The review of what an `up` would do now. */
  review(): Promise<string> {
    return this.#project.succeed("preview", "--summary", "--stack", this.#stack);
  }
}
