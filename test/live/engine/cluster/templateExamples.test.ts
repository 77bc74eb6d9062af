import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { parse } from "yaml";
import { makeProgramImage } from "../../../../cli/setup/tools/debianImages.ts";
import { applyTemplates } from "../../../../lib/cluster/templates/apply.ts";
import { docker } from "../../../support/docker.ts";
import { haproxyImage } from "../../support/baseImages.ts";
import { temporaryFolder } from "../../support/stack.ts";
import { ClusterBed } from "./bed.ts";

// The load balancers of docs/cluster/templates.md. The tests run in order.

const image = "serf-e2e-template-examples-nginx:1";
afterAll(() => docker(["image", "rm", "--force", image]));

const place = { subnet: "172.31.201.0/24", gossipPort: 19_201, hostAgent: false };
const bed = new ClusterBed("e2e-template-examples", place, { isUp: false });

const [, included] = /```yaml\n(workload:[^`]*)```/.exec(
  readFileSync("docs/cluster/templates.md", "utf8"),
)!;
const source = "examples/nginx/web.conf.tmpl";

/** What the official image has, with another `user` than nginx's default. */
const officialFiles = [
  "mkdir -p /var/lib/nginx /var/log/nginx /etc/nginx /run /tmp",
  "echo 'daemon off; user www; events {} http { include /etc/nginx/conf.d/*.conf; }' > /etc/nginx/nginx.conf",
  "echo 'proxy_set_header Host $host;' > /etc/nginx/proxy_params",
  "echo www:x:101:101::/: >> /etc/passwd",
  "echo www:x:101: >> /etc/group",
  "echo nobody:x:65534:65534::/: >> /etc/passwd",
  "echo nogroup:x:65534: >> /etc/group",
];

async function groupsWith(count: number, nginxSource = source) {
  const common = { image, port: 8000, minUptime: 0, joinFirst: true };
  const haproxy = {
    image: await haproxyImage(),
    command: "haproxy -W -db -f /var/lib/serf/cfg",
    port: 80,
    templates: {
      "/var/lib/serf/cfg": { source: "examples/haproxy/haproxy.cfg.tmpl", reload: "SIGHUP" },
    },
  };
  const { workload } = parse(included!.replace(source, nginxSource)) as { workload: object };
  const nginx = { ...workload, image, command: "nginx" };
  return {
    haproxy: { count: 1, workload: { ...common, ...haproxy } },
    nginx: { count: 1, workload: { ...common, ...nginx } },
    // Last, because the bed assigns the addresses anew in each plan.
    web: { count, workload: { ...common, command: "busybox httpd -f -p 8000 -h /etc" } },
  };
}

test("they start without a server, and take one that comes later", async () => {
  await makeProgramImage(bed.engine, image, { nginx: "sbin/nginx" });
  const context = temporaryFolder();
  writeFileSync(join(context, "Dockerfile"), `FROM ${image}\nRUN ${officialFiles.join(" && ")}`);
  await docker(["build", "--tag", image, context], 120_000);
  await bed.up({ groups: await groupsWith(0) });
  await bed.up({ groups: await groupsWith(1) });
  for (const balancer of ["haproxy:80", "nginx:8000"]) {
    const get = () =>
      docker(["exec", bed.names.seed, "wget", "-qO-", `http://${balancer}/hostname`]);
    await expect.poll(get, { timeout: 30_000, interval: 500 }).toBe("web-1\n");
  }
});

/** Gives nginx the example's template, with something else in place of `proxy_pass`. */
async function applyEdit(replacement: string) {
  const edited = join(temporaryFolder(), "web.conf.tmpl");
  writeFileSync(edited, readFileSync(source, "utf8").replace("proxy_pass", replacement));
  const { agents } = await bed.configure({ groups: await groupsWith(1, edited) });
  const { templates } = agents.joinerGroups.find(({ group }) => group === "nginx")!;
  const edits = { setting: "nginx", group: "nginx", ...templates! };
  const member = { name: bed.named("nginx-1"), engine: bed.engine };
  return await applyTemplates(member, edits);
}

test("the check finds a mistake in the file that nginx includes", async () => {
  await expect(applyEdit("proxy_pas")).rejects.toThrow(
    /its check has failed.*unknown directive "proxy_pas"/,
  );
});

test("the check takes a relative include, and leaves nginx its temporary folders", async () => {
  const inNginx = (...command: string[]) => docker(["exec", bed.named("nginx-1"), ...command]);
  await applyEdit("include proxy_params; proxy_pass");
  await inNginx("sh", "/check", "/etc/nginx/conf.d/web.conf");
  expect(await inNginx("stat", "-c", "%U", "/var/lib/nginx/body")).toBe("www\n");
});
