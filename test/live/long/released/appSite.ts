import { docker } from "../../../support/docker.ts";
import { containersWith } from "../../support/inspect.ts";
import type { Project } from "../../support/project.ts";
import { checkOutReleased, releasedWithApps, updateWithImage } from "../../support/released.ts";

/**
 * Two apps and a database, as the first version with apps deploys them.
 *
 * @param port of the balancer.
 */
export function appSite(project: Project, stack: string, port: number) {
  function configure(greeting: string): void {
    const web = { build: "./examples/web", port: 8000, check: "/", stopTimeout: 5 };
    const environment = { GREETING: greeting };
    // Its image declares a volume below the configured one, which the released version left anonymous.
    const data = { build: "./db", stopTimeout: 1, volumes: { data: "/data" }, environment };
    project.configure(stack, {
      hostAgent: false,
      joiners: 0,
      groups: {
        web: { count: 2, app: { ...web, environment } },
        blog: { count: 1, app: { ...web, path: "/blog" } },
        db: { count: 1, app: data },
      },
      balancer: { port },
    });
  }

  function writeDatabase(): void {
    const entry = 'ENTRYPOINT ["sh", "-c", "exec sleep 1000000"]';
    project.writeImage("db", ["USER 0", "VOLUME /data/rows", entry]);
  }

  async function inDatabase(command: string): Promise<string> {
    const [id = ""] = await containersWith(stack, { member: `serf-${stack}-db-1` });
    return await docker(["exec", id, "sh", "-c", command]);
  }

  /** Deploys the site with the released version, writes the row `first`, and puts the current code into the clone. */
  async function startAsReleased(): Promise<void> {
    await checkOutReleased(project, releasedWithApps);
    writeDatabase();
    configure("Hello");
    await project.succeed("start", "--stack", stack);
    await inDatabase("echo first > /data/rows/table");
    updateWithImage(project);
    writeDatabase();
  }

  return { configure, startAsReleased, rows: () => inDatabase("cat /data/rows/table") };
}
