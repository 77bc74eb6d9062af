import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { balancerFolder } from "../../../../lib/apps/balancer/image.ts";
import { pause } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { ask } from "../../support/ask.ts";
import { haproxyImage } from "../../support/baseImages.ts";

// How `port.cfg` chooses a balancer. Each balancer is a plain HAProxy in the same container, which answers with its name.

const [container, port] = ["serf-e2e-port-proxy", 18_476];
const balancers = ["balancer-1", "balancer-2"];

const balancerConfig = `
global
    maxconn 500
frontend site
    mode http
    timeout client 1m
    bind "unix@$PWD/sockets/$PORT" accept-proxy
    http-request return content-type text/plain string "$NAME"`;

const script = `
  for name in ${balancers.join(" ")}; do
    mkdir -p /var/lib/serf/$name/sockets && cd /var/lib/serf/$name && ln -s sockets ports
    echo "$BALANCER_CONFIG" > config && NAME=$name haproxy -D -p pid -f config
  done
  echo "$PROXY_CONFIG" > /port.cfg && exec haproxy -db -f /port.cfg`;

const answer = () => ask(port).then(({ text }) => text, String);

const inFolderOf = (balancer: string, command: string) =>
  docker(["exec", `--workdir=/var/lib/serf/${balancer}`, container, "sh", "-c", command]);

/** Returns the balancer that has answered, and keeps the connection for so many milliseconds. */
async function visit(stay: number): Promise<string> {
  const socket = connect(port, "127.0.0.1").on("error", () => undefined);
  socket.write("GET / HTTP/1.1\r\nHost: site\r\n\r\n");
  const response = await new Promise((resolve) => socket.on("data", resolve).on("close", resolve));
  setTimeout(() => socket.destroy(), stay);
  return /balancer-\d/.exec(String(response))?.[0] ?? "no answer";
}

/** The visitors stay for different times, so that each balancer sometimes has more connections, and sometimes as many. */
async function answersToVisitors(): Promise<string[]> {
  const answers = new Set<string>();
  for (const stay of [1000, 300, 100, 0, 0, 0]) {
    const visits = await Promise.all([stay, stay / 2, 0, 0].map(visit));
    for (const text of visits) answers.add(text);
    await pause(20);
  }
  return [...answers].sort();
}

const remove = () => docker(["rm", "--force", container]);

beforeEach(async () => {
  await remove();
  const env = {
    BALANCER: "balancer",
    PORT: port,
    BALANCER_CONFIG: balancerConfig,
    PROXY_CONFIG: readFileSync(join(balancerFolder, "port.cfg"), "utf8"),
  };
  const image = process.env["SERF_TEST_HAPROXY"] ?? (await haproxyImage());
  await docker([
    ...["run", "--detach", `--name=${container}`, `--publish=127.0.0.1:${port}:8080`],
    ...Object.entries(env).map(([name, value]) => `--env=${name}=${value}`),
    ...["--user=0", "--entrypoint=sh", image, "-c", script],
  ]);
  await expect.poll(answer, { timeout: 30_000 }).toMatch(/^balancer-/);
});

afterEach(remove);

test("a balancer that is not ready gets no connection, and none fails", async () => {
  const whileBothServe: string[] = [];
  for (let round = 0; round < 20; round++) {
    const [absent, other] = round % 2 ? balancers : balancers.toReversed();
    whileBothServe.push(...(await answersToVisitors()));
    await inFolderOf(absent!, "rm ports");
    expect(await answersToVisitors()).toEqual([other]);
    await inFolderOf(absent!, "ln -s sockets ports");
  }
  expect(new Set(whileBothServe)).toEqual(new Set(balancers));
});

test("a balancer that hangs gets few connections", async () => {
  await inFolderOf("balancer-1", "kill -STOP $(cat pid)");
  const answers: Promise<string>[] = [];
  while (answers.length < 100) {
    const next = answer();
    answers.push(next);
    await Promise.race([next, pause(200)]);
  }
  await inFolderOf("balancer-1", "kill -CONT $(cat pid)");
  const answeredByOther = (await Promise.all(answers)).filter((text) => text === "balancer-2");
  expect(answeredByOther.length).toBeGreaterThan(80);
});
