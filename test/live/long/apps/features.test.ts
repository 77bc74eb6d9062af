import { spawn } from "node:child_process";
import { request } from "node:http";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { ask, askSecurely } from "../../support/ask.ts";
import { selfSigned } from "../../support/pebble/pebble.ts";
import { containersWith, fieldOf } from "../../support/inspect.ts";
import { projectWith, temporaryFolder } from "../../support/stack.ts";

// App features, and what the balancer forwards to an app.

const stack = "e2e-features";
const [port, tlsPort, tcpPort] = [18_602, 18_603, 18_123];
const site = "shop.example";
const password = "correct-horse-battery-staple";

const steps = [
  "COPY answer keep /",
  "RUN chmod 755 /answer /keep",
  'ENTRYPOINT ["busybox", "nc", "-ll", "-p", "9000", "-e"]',
];

/** The example from https://www.rfc-editor.org/rfc/rfc6455#section-1.3: HAProxy checks that the two values match. */
const websocket = { key: "dGhlIHNhbXBsZSBub25jZQ==", accept: "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=" };

/** Responds with the request headers and the secret. Echoes websocket messages. */
const answer = `#!/bin/sh
head=
while IFS= read -r line && [ "$line" != "$(printf '\\r')" ]; do
  head="$head$line
"
done
case $head in
  *"pgrade: websocket"*)
    printf 'HTTP/1.1 101 Switching Protocols\\r\\nConnection: Upgrade\\r\\nUpgrade: websocket\\r\\n'
    printf 'Sec-WebSocket-Accept: ${websocket.accept}\\r\\n\\r\\n'
    exec cat ;;
esac
body="$head$(cat /run/secrets/password)"
printf 'HTTP/1.1 200 OK\\r\\nConnection: close\\r\\nContent-Length: %s\\r\\n\\r\\n%s' "\${#body}" "$body"
`;

/** Reports which version first wrote the data. */
const keep = `#!/bin/sh
[ -f /data/first ] || echo "$VERSION" > /data/first
cat /data/first
`;

const guest = "e2e-features-own";

const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const folder = temporaryFolder();
let certificate: string;

const start = () => project.succeed("start", "--stack", stack);
const set = (path: string, value: string) =>
  project.succeed("pulumi", "config", "set", "--stack", stack, "--path", path, value);

beforeAll(async () => {
  project.writeImage("echo", steps, { answer, keep });
  const own = await selfSigned(folder, site);
  certificate = own.certificate;

  const app = { build: "echo", port: 9000 };
  project.configure(stack, {
    hostAgent: false,
    joiners: 0,
    guests: ["own-*"],
    groups: {
      web: { count: 1, app: { ...app, command: ["/answer"], host: site, secrets: ["password"] } },
      data: {
        count: 1,
        app: {
          ...app,
          command: ["/keep"],
          tcp: tcpPort,
          environment: { VERSION: "1" },
          volumes: { data: "/data" },
        },
      },
    },
    balancer: {
      port,
      tls: { port: tlsPort, certificate: "site", redirect: false },
    },
  });
  for (const [name, secret] of Object.entries({ password, site: certificate + own.key })) {
    const options = ["config", "set", "--stack", stack, "--secret", "--path", `secrets.${name}`];
    await project.succeed("pulumi", ...options, "--", secret);
  }
  await start();
});

afterAll(() => docker(["rm", "--force", guest], 60_000));

test("an app gets the client's address and its secrets, which the engine does not show", async () => {
  const { text: head } = await ask(port, "/", "GET", { host: site });
  expect(head).toMatch(/^x-forwarded-for: \d+\.\d+\.\d+\.\d+/im);
  expect(head).toContain(password);
  const all = await containersWith(stack, {}, "--all");
  expect(await docker(["inspect", ...all])).not.toContain(password);
});

test("HTTPS uses the user's certificate", async () => {
  const place = { host: "127.0.0.1", port: tlsPort };
  const { text: head } = await askSecurely(site, place, certificate);
  expect(head).toMatch(/^x-forwarded-proto: https/im);
});

test("a websocket passes in both directions", async () => {
  const upgrade = { connection: "Upgrade", upgrade: "websocket" };
  const headers = { host: site, ...upgrade, "sec-websocket-key": websocket.key };
  const sent = request({ port, host: "127.0.0.1", headers }).end();
  const echo = await new Promise<string>((resolve, reject) => {
    sent.on("upgrade", (_, socket) => {
      socket.once("data", (data: Buffer) => {
        resolve(data.toString());
        socket.destroy();
      });
      socket.write("ping");
    });
    sent.on("response", ({ statusCode }) => reject(new Error(`status ${String(statusCode)}`)));
    sent.on("error", reject);
  });
  expect(echo).toBe("ping");
});

test("a user-run agent with a group's tags gets its share of the requests", async () => {
  const seed = `serf-${stack}-seed`;
  const image = await fieldOf(seed, "Config.Image");
  const agent = "agent web.json -node=own-1 -tag=app=:8000";
  await docker([
    ...["run", "--detach", "--name", guest, "--hostname", guest, "--network", `serf-${stack}`],
    ...["--volume", `serf-${stack}-config:/etc/serf/config:ro`, "--entrypoint", "sh", image],
    ...["-c", `busybox httpd -p 8000 -h /etc; exec ${agent}`],
  ]);
  const hostname = async () => (await ask(port, "/hostname", "GET", { host: site })).text;
  await expect.poll(hostname, { timeout: 20_000 }).toBe(guest);
  await project.succeed("rotateKey", "--stack", stack);
  await expect.poll(hostname).toBe(guest);
  await docker(["stop", guest], 20_000);
});

test("`status -- --watch` shows in a terminal how an `up` changes the cluster, and a non-HTTP app keeps its data", async () => {
  const firstVersion = () => text(connect(tcpPort, "127.0.0.1"));
  expect(await firstVersion()).toBe("1\n");
  const status = `${process.execPath} cli/setup/run.mjs cli/status.ts --watch --stack ${stack}`;
  const terminal = spawn("script", ["--quiet", "--flush", "--command", status, "/dev/null"], {
    cwd: project.dir,
    stdio: ["ignore", "pipe", "ignore"],
  });
  let shown = "";
  terminal.stdout.on("data", (data: Buffer) => (shown += data.toString()));
  try {
    await expect.poll(() => shown, { timeout: 20_000 }).toMatch(/^web +1 of 1 /m);
    await set("groups.web.count", "2");
    await set("groups.data.app.environment.VERSION", "2");
    await start();
    await expect
      .poll(() => shown, { timeout: 20_000 })
      .toMatch(/is healthy\.\s+[^]*^web +2 of 2 /m);
  } finally {
    terminal.kill();
  }
  expect(await firstVersion()).toBe("1\n");
});
