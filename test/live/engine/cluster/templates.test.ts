import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { agentContainers } from "../../../../lib/cluster/containers/lifecycle.ts";
import { applyTemplates, awaitTemplates } from "../../../../lib/cluster/templates/apply.ts";
import { checkTemplates, templateCheckOf } from "../../../../lib/cluster/templates/check.ts";
import { readTemplateReports } from "../../../../lib/cluster/templates/report.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage, haproxyImage } from "../../support/baseImages.ts";
import { membersIn } from "../../support/inspect.ts";
import { temporaryFolder } from "../../support/stack.ts";
import { ClusterBed } from "./bed.ts";

// Templates in the containers of a user without privileges. The tests run in order.

const image = "serf-e2e-templates-own:latest";
const context = temporaryFolder();

beforeAll(async () => {
  const steps = [`FROM ${await busyboxImage()}`, "RUN mkdir -m 777 /open", "USER 99"];
  writeFileSync(join(context, "Dockerfile"), steps.join("\n"));
  await docker(["build", "--tag", image, context], 120_000);
});

afterAll(() => docker(["image", "rm", "--force", image]));

const file = "/var/lib/serf/servers";
const source = join(temporaryFolder(), "servers.tmpl");
writeFileSync(
  source,
  `{{ range members "web" }}{{ .Name }} {{ .Endpoint }} {{ or (.Tag "dc") "-" }}\n{{ end }}`,
);

const common = { image, port: 8000, minUptime: 0, command: "busybox httpd -f -p 8000" };
const groupsWith = (lb: object) => ({
  web: { count: 2, workload: common },
  lb: { count: 1, workload: { ...common, joinFirst: true, ...lb } },
});
const bed = new ClusterBed("e2e-templates", {
  subnet: "172.31.174.0/24",
  gossipPort: 18_974,
  hostAgent: false,
  groups: groupsWith({}),
});
const [lb, web1, web2] = [bed.named("lb-1"), bed.named("web-1"), bed.named("web-2")];
const soon = { timeout: 30_000, interval: 300 };

const rendered = () => docker(["exec", lb, "cat", file]);
const setTags = (member: string, ...tags: string[]) =>
  docker(["exec", member, "serf", "tags", ...tags.flatMap((tag) => ["-set", tag])]);

async function problems() {
  const members = await agentContainers(bed.engine, bed.labels);
  const [report] = await readTemplateReports(members.filter(({ name }) => name === lb));
  return report!.problems.map(({ reason }) => reason);
}

async function apply(template: object): Promise<void> {
  const groups = groupsWith({ templates: { [file]: template } });
  const { agents } = await bed.configure({ groups });
  const { templates } = agents.joinerGroups.find(({ group }) => group === "lb")!;
  const place = { setting: "lb", members: [lb], engines: [], containers: [], labels: bed.labels };
  await applyTemplates({ name: lb, engine: bed.engine }, { ...place, group: "lb", ...templates! });
  await awaitTemplates(bed.engine, { ...place, ...templates! });
}

test("a running member takes its first template, with endpoints that it reaches", async () => {
  const members = () => docker(["exec", lb, "serf", "members"]);
  expect(await members()).not.toContain("endpoint");
  await apply({ source, check: "test -s" });
  await expect.poll(async () => (await members()).match(/endpoint=/g), soon).toHaveLength(3);
  await expect.poll(rendered, soon).toMatch(new RegExp(`^${web1} \\S+ -\n${web2} \\S+ -\n$`));
  const [, address, port] = /(\S+):(\d+)/.exec(await rendered())!;
  await docker(["exec", lb, "/usr/local/libexec/serf-member", "connect", `${address!}:${port!}`]);
});

test("a template has host names that resolve, and its group's count", async () => {
  const names = join(temporaryFolder(), "names.tmpl");
  writeFileSync(
    names,
    '{{ self.Index }} of {{ count }}: {{ (members "web").Hostnames | join " " }}',
  );
  await apply({ source: names });
  expect(await rendered()).toBe("1 of 1: web-1 web-2");
  await docker(["exec", lb, "/usr/local/libexec/serf-member", "connect", "web-2:8000"]);
  await apply({ source });
});

test("a member with a hostile tag is left out and reported, and one whose tag is not printed stays", async () => {
  await setTags(web1, "dc=eu\nserver evil");
  await setTags(web2, "note=eu west");
  await expect
    .poll(problems, soon)
    .toEqual([
      `${web1} (its tag "dc" is "eu\\nserver evil", and "\\n" there is safe only with json, not with quote)`,
    ]);
  expect(await rendered()).toMatch(new RegExp(`^${web2} \\S+ -\n$`));
  await setTags(web1, "dc=eu");
  await expect.poll(problems, soon).toEqual([]);
});

test("versions and image names are printed, and unsafe values on all members leave the last file", async () => {
  await setTags(web1, "dc=1.2.3+b5");
  await setTags(web2, "dc=ghcr.io/shop/web:1.2");
  await expect.poll(rendered, soon).toMatch(/ 1\.2\.3\+b5\n.* ghcr\.io\/shop\/web:1\.2\n$/);
  for (const member of [web1, web2]) await setTags(member, "dc=eu west");
  const allProblems = async () => (await problems()).join();
  await expect.poll(allProblems, soon).toContain("every member would be left out");
  expect(await rendered()).toContain(web2);

  const commented = join(temporaryFolder(), "commented.tmpl");
  writeFileSync(commented, '{{ range members "web" }}{{ .Name }} # {{ .Tag "dc" }}\n{{ end }}');
  await apply({ source: commented });
  expect(await rendered()).toBe(`${web1} # eu_west\n${web2} # eu_west\n`);
  for (const member of [web1, web2]) await setTags(member, "dc=eu");
  await expect.poll(rendered, soon).toBe(`${web1} # eu\n${web2} # eu\n`);
  await apply({ source });
});

test("a failed check is reported in the program's words, without its secrets", async () => {
  await expect(
    apply({ source, check: ["sh", "-c", "echo wrong $SERF_RPC_AUTH; exit 1"] }),
  ).rejects.toThrow(
    `The file ${file} in ${lb} is not up to date: its check has failed: exit code 1: wrong [secret].`,
  );
});

test("the paths that the user cannot write are found in the image", async () => {
  const paths = [file, "/open/new/folder/file", "/etc/lb/file", "/open/data/file"];
  const templates = Object.fromEntries(paths.map((path) => [path, { source }]));
  const groups = groupsWith({ templates, volumes: { data: "/open/data" } });
  const { settings, agents } = await bed.configure({ groups });
  const { workload } = settings.groups.find(({ name }) => name === "lb")!;
  const { image: built } = agents.joiners.find(({ name }) => name === lb)!.container;
  const check = { ...templateCheckOf("lb", workload!, bed.labels)!, image: built };
  const message = await checkTemplates(bed.engine, check).then(() => "", String);
  expect(message.match(/\S+(?= is in a folder that the user 99 may not write)/g)).toEqual([
    "/etc/lb/file",
    "/open/data/file",
  ]);
  expect(message.split("\n")).toHaveLength(3);
  const hosts = { ...check.templates[0]!, target: "/etc/hosts" };
  await expect(
    checkTemplates(bed.engine, { ...check, user: "0", templates: [hosts] }),
  ).rejects.toThrow("/etc/hosts is a file that Docker manages");
});

test("without templates nothing is reported, and the file stays", async () => {
  await expect.poll(problems, soon).not.toEqual([]);
  await bed.configure({ groups: groupsWith({}) });
  await expect.poll(problems, soon).toEqual([]);
  expect(await rendered()).toContain(web1);
});

test("HAProxy gets a file that changes while it still reloads the previous one", async () => {
  const [config, script] = [join(context, "haproxy.cfg"), join(context, "slow.lua")];
  writeFileSync(script, 'os.execute("sleep 4")');
  const answer = 'content-type text/plain string {{ or (self.Tag "v") 0 }}';
  const lines = [
    "global",
    "lua-load /var/lib/serf/slow.lua",
    "frontend f",
    "mode http",
    "bind :8000",
  ];
  writeFileSync(config, [...lines, `http-request return ${answer}`, ""].join("\n"));
  const templates = {
    [file]: { source: config, reload: "SIGHUP" },
    "/var/lib/serf/slow.lua": { source: script },
  };
  const command = `haproxy -W -db -f ${file}`;
  const workload = { image: await haproxyImage(), command, port: 8000, joinFirst: true, templates };
  await bed.up({ groups: { ...groupsWith({}), slow: { count: 1, workload } } });
  const slow = bed.named("slow-1");
  const { address } = (await membersIn(slow)).find(({ name }) => name === slow)!;
  await setTags(slow, "v=1");
  await expect.poll(() => docker(["top", slow]), soon).toContain("sleep 4");
  await setTags(slow, "v=2");
  const options = { headers: { connection: "close" } };
  const served = async () => (await fetch(`http://${address}:8000`, options)).text();
  await expect.poll(served, soon).toBe("2");
});
