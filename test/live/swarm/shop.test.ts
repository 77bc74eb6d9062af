import { cpSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { parse } from "yaml";
import type { Status } from "../../../cli/status/types.ts";
import { run } from "../../../lib/system/run.ts";
import { FreshRoot, whyRootsUnavailable } from "../long/machine/freshRoot.ts";
import { describeUnless } from "../support/describeUnless.ts";
import { whyHostsUnavailable } from "../support/hosts/site.ts";
import { projectWith, temporaryFolder } from "../support/stack.ts";
import { bedOf } from "./bedStack.ts";

// The site of examples/stacks/Pulumi.shop.yaml, from first start to teardown. The tests run in order. Its images are
// built from Debian's packages, since no registry is reachable from everywhere.

const stack = "e2e-shop";
const image = "shop-debian:1";
const bed = bedOf({ engines: 1, managers: 1 });
const folder = temporaryFolder();
const project = projectWith({}, { timeout: 900_000 });

interface Shop {
  readonly config: Record<string, unknown> & {
    readonly "serf:groups": Record<string, { app: Record<string, unknown> }>;
  };
}

/** Starts PostgreSQL as its official image does. */
const postgres = `#!/bin/sh -eu
data=/var/lib/postgresql/data
bin=$(echo /usr/lib/postgresql/*/bin)
mkdir -p "$data" /run/postgresql
chown -R postgres: /var/lib/postgresql /run/postgresql
as="setpriv --reuid=postgres --regid=postgres --init-groups"
if [ ! -s "$data/PG_VERSION" ]; then
  printf '%s' "$POSTGRES_PASSWORD" > /run/postgresql/password
  $as "$bin/initdb" --username=postgres --pwfile=/run/postgresql/password -D "$data"
  rm /run/postgresql/password
  echo "host all all all scram-sha-256" >> "$data/pg_hba.conf"
fi
exec $as "$bin/postgres" -D "$data" -c "listen_addresses=*"
`;

/** An image with PostgreSQL, Node.js and npm. */
async function makeImage(): Promise<void> {
  const root = await FreshRoot.make();
  try {
    await root.install("postgresql", "ca-certificates", "libatomic1");
    await root.sh("update-ca-certificates");
    writeFileSync(root.path("usr/local/bin/start-postgres"), postgres, { mode: 0o755 });
    cpSync(process.execPath, root.path("usr/local/bin/node"));
    const npm = dirname(dirname(await run("sh", ["-c", 'readlink -f "$(command -v npm)"'])));
    cpSync(npm, root.path("usr/local/lib/npm"), { recursive: true, dereference: true });
    await root.sh("ln -s ../lib/npm/bin/npm-cli.js /usr/local/bin/npm");
    const archive = join(folder, "root.tar");
    await run("tar", ["-C", root.dir, "-cf", archive, "."], { timeout: 120_000 });
    const changes = [
      "ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
      "ENV NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt",
      'CMD ["start-postgres"]',
    ].flatMap((change) => ["--change", change]);
    await bed.manager.docker(["import", ...changes, archive, image], 300_000);
  } finally {
    root.remove();
  }
}

/** Writes the stack's file: the example, but with images, ports and a subnet of the test. */
function configure(change: (groups: Shop["config"]["serf:groups"]) => void = () => undefined) {
  const text = readFileSync("examples/stacks/Pulumi.shop.yaml", "utf8");
  const { config } = parse(text) as Shop;
  const groups = config["serf:groups"];
  Object.assign(groups["db"]!.app, { image, volumes: { data: "/var/lib/postgresql/data" } });
  for (const name of ["web", "worker", "nightly"]) {
    groups[name]!.app["build"] = { context: "examples/shop", args: { NODE_IMAGE: image } };
  }
  groups["nightly"]!.app["schedule"] = "* * * * *";
  change(groups);
  const secrets = existsSync(project.path(`Pulumi.${stack}.yaml`))
    ? (parse(project.read(`Pulumi.${stack}.yaml`)) as Shop)
    : undefined;
  project.configure(stack, {
    dockerHost: bed.manager.dockerHost,
    hostAgentPort: 17_946,
    convergenceTimeout: 120,
    joiners: 0,
    groups,
    balancer: { port: 8080, count: 2 },
    ...(secrets && { secrets: secrets.config["serf:secrets"] }),
  });
}

const start = () => project.succeed("start", "--stack", stack);

/** The shop's response to a request from the host. */
async function ask(method: "GET" | "POST" = "GET"): Promise<string> {
  const options = ["--fail", "--silent", "--request", method, "--header", "Host: shop.example"];
  return await bed.manager.host.run("curl", [...options, "http://127.0.0.1:8080/"]);
}

/** Sends requests continuously during an action, and returns how many failed. */
async function failuresDuring(work: () => Promise<unknown>): Promise<number> {
  let [isDone, failed, asked] = [false, 0, 0];
  const asking = (async () => {
    for (; !isDone; asked++) await ask().catch(() => failed++);
  })();
  await work();
  isDone = true;
  await asking;
  expect(asked).toBeGreaterThan(10);
  return failed;
}

const skipReason = whyHostsUnavailable() ?? (await whyRootsUnavailable());

describeUnless(skipReason, "a shop", () => {
  beforeAll(async () => {
    await makeImage();
    configure();
    await project.succeed("pulumi", "stack", "init", stack);
    const set = ["config", "set", "--stack", stack, "--secret", "--path", "secrets.password"];
    await project.succeed("pulumi", ...set, "correct horse 'battery' $staple");
  });

  test("comes up with its tables, and takes orders, which the worker sends", async () => {
    await start();
    expect(await ask()).toBe("no orders\n");
    expect(await ask("POST")).toBe("ordered\n");
    await expect.poll(() => ask(), { timeout: 20_000 }).toBe("1 sent\n");
  });

  test("the scheduler runs the report", async () => {
    const runs = async () => {
      const { output } = await project.run("status", "--json", "--stack", stack);
      return (JSON.parse(output) as Status).jobs;
    };
    await expect
      .poll(runs, { timeout: 120_000, interval: 10_000 })
      .toMatchObject([
        { group: "nightly", ended: expect.stringMatching(/^20/) as unknown, exitCode: 0 },
      ]);
  });

  test("a new version is deployed with zero downtime", async () => {
    configure((groups) => Object.assign(groups["web"]!.app, { environment: environment("2") }));
    expect(await failuresDuring(start)).toBe(0);
  });

  test("keeps its database when it is taken down", async () => {
    await project.succeed("stop", "--yes", "--stack", stack);
    await start();
    expect(await ask()).toBe("1 sent\n");
  });
});

function environment(version: string): Record<string, string> {
  return { PGHOST: "db", PGUSER: "postgres", VERSION: version };
}
