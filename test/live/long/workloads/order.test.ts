import { beforeAll, expect, test, vi } from "vitest";
import { memberProgram } from "../../../../lib/naming/names.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { containersWith } from "../../support/inspect.ts";
import { atOnce, PlainPulumi } from "../../support/plainPulumi.ts";
import { projectWith } from "../../support/stack.ts";

// The chain app, workload, app under plain Pulumi. Each link serves its version and what the previous link served when it
// started, and never asks again. The tests run in order.

const stack = "e2e-workload-order";
const named = (member: string) => `serf-${stack}-${member}`;
const balancerPort = 18_881;

const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const pulumi = new PlainPulumi(project, stack);

let image = "";

const get = (group: string, path = "") => `timeout 3 wget -qO- http://${group}:8000/${path}`;

/** @param atStop runs after the stop signal, while the page is still served. */
function program(version: number, before: string, page: string, atStop: string, port = 8000) {
  const script = `${before}; mkdir -p /www; echo "${page}" > /www/index.html; httpd -p ${port} -h /www
trap '${atStop}; exit' TERM; while :; do sleep 1 & wait $!; done`;
  const environment = { V: String(version) };
  return { image, port, environment, command: ["sh", "-c", script], minUptime: 1 };
}

/** The database starts slowly, and notes in its volume who has called it last. */
function chain(version: number, { beforeMid = ":", webPort = 8000 } = {}) {
  const cgi = `mkdir -p /www/cgi-bin; printf '#!/bin/sh\\necho $QUERY_STRING >> /data/notes; echo' > /www/cgi-bin/note
chmod +x /www/cgi-bin/note; : > /data/notes; sleep 3`;
  const note = (text: string) => get("db", `cgi-bin/note?${text}`);
  const db = program(version, cgi, "db$V", "echo db >> /data/notes");
  const mid = program(version, beforeMid, `mid$V $(${get("db")})`, note("mid"));
  const lastWords = `sleep 7; ${get("mid")} && ${note("web")}`;
  const web = program(version, ":", `web$V $(${get("mid")})`, lastWords, webPort);
  return {
    web: { count: 1, app: { ...web, after: ["mid"], stopTimeout: 20 } },
    mid: { count: 2, workload: { ...mid, after: ["db"] } },
    db: { count: 1, app: { ...db, internal: true, volumes: { data: "/data" } } },
  };
}

function configure(groups: object): void {
  const balancer = { port: balancerPort };
  project.configure(stack, { joiners: 0, hostAgent: false, maxUnavailable: 1, balancer, groups });
}

const page = async () => (await (await fetch(`http://127.0.0.1:${balancerPort}/`)).text()).trim();

const pageOf = async (group: string) =>
  (await docker(["exec", named("seed"), "sh", "-c", get(group)])).trim();

beforeAll(async () => {
  image = await busyboxImage();
  configure({});
  await pulumi.select();
});

test("the chain and a workload that retries come up beside a broken workload, which fails the up", async () => {
  const retry = program(1, `${get("db")} || exit 1`, "retry", ":");
  const broken = program(1, "echo out of order; exit 3", "", ":");
  configure({
    ...chain(1),
    retry: { count: 1, workload: retry },
    broken: { count: 1, workload: broken },
  });
  expect(await pulumi.fail("up", ...atOnce)).toMatch(/broken-1: [^]*out of order/);
  expect(await page()).toBe("web1 mid1 db1");
  await vi.waitFor(async () => expect(await pageOf("retry")).toBe("retry"), 90_000);
});

test("a link that fails its rolling change holds back only the next, which keeps serving at its previous port", async () => {
  configure(chain(2, { beforeMid: "echo no such table; exit 3", webPort: 8001 }));
  expect(await pulumi.fail("up", ...atOnce)).toMatch(/no such table[^]*stay as they were: web\./);
  expect(await pageOf("db")).toBe("db2");
  expect(await page()).toBe("web1 mid1 db1");
});

test("a saved plan repairs it, and starts the new versions in their order", async () => {
  configure(chain(3));
  const plan = project.path("plan");
  await pulumi.succeed("preview", "--save-plan", plan);
  await pulumi.succeed("up", ...atOnce, "--plan", plan);
  expect(await page()).toBe("web3 mid3 db3");
  await pulumi.succeed("preview", "--expect-no-changes");
});

test("when all containers restart, each waits for the previous link, and says so", async () => {
  const all = await containersWith(stack, {});
  const [db = ""] = await containersWith(stack, { role: "app", group: "db" });
  await docker(["stop", "--time=0", ...all], 120_000);
  await docker(["start", ...all.filter((id) => id !== db)], 120_000);
  const ready = () => docker(["exec", named("mid-1"), memberProgram, "ready"]);
  await vi.waitFor(
    async () => expect(await ready()).toContain("waits for db at port 8000"),
    60_000,
  );
  // One member that answers ends the wait for its group, and the page tries only one address.
  await docker(["stop", "--time=0", named("mid-2")], 120_000);
  await docker(["start", db]);
  await vi.waitFor(async () => expect(await page()).toBe("web3 mid3 db3"), 90_000);
  await docker(["start", named("mid-2")]);
  await vi.waitFor(async () => expect(await pageOf(named("mid-2"))).toBe("mid3 db3"), 60_000);
});

test("a destroy stops each link before the previous one", async () => {
  await pulumi.succeed("destroy", ...atOnce);
  const volume = `--volume=${named("db-1-data")}:/data`;
  const notes = await docker([
    "run",
    "--rm",
    "--network=none",
    volume,
    image,
    "cat",
    "/data/notes",
  ]);
  expect(notes.trim().split("\n")).toEqual(["web", "mid", "mid", "db"]);
});
