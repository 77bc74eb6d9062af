import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import {
  isWaitEntrypoint,
  programBehind,
  secretsEntrypoint,
  secretsEntrypointIn,
  restoreEnvCommand,
  waitEntrypoint,
} from "../../../../lib/apps/entrypoint.ts";
import { secretsFolder } from "../../../../lib/docker/secrets.ts";
import { run as runScript } from "../../../../lib/system/run.ts";
import { randomNumbers } from "../../../support/random.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";

const engine = new FakeEngine();
engine.addImage("known", { config: { Entrypoint: ["/entry"], Cmd: ["serve"] } });

const folder = mkdtempSync(join(tmpdir(), "serf-secrets-"));
afterAll(() => rmSync(folder, { recursive: true }));

/** Runs a program behind the entry point, on this machine. */
function runBehind(variables: Readonly<Record<string, string>>, ...program: string[]): string {
  const [file, ...args] = secretsEntrypoint(variables).map((item) =>
    item.replaceAll(secretsFolder, folder),
  );
  return execFileSync(file!, [...args, ...program], { encoding: "utf8", stdio: "pipe" });
}

test("each string arrives unchanged", () => {
  const random = randomNumbers(1);
  const parts = [
    ...["\n", "'", '"', "$HOME", "`id`", "\\", "\\n", " ", "*", "é", ".", "a", "$(id)", "%"],
  ];
  const texts = Array.from({ length: 200 }, () =>
    Array.from(
      { length: Math.floor(random() * 6) },
      () => parts[Math.floor(random() * parts.length)],
    ),
  ).map((some) => some.join(""));
  const names = texts.map((_, index) => `V${index}`);
  texts.forEach((text, index) => writeFileSync(join(folder, `secret-${index}.x`), text));
  const variables = Object.fromEntries(names.map((name, index) => [name, `secret-${index}.x`]));
  const print = `process.stdout.write(JSON.stringify(process.argv.slice(1).map((one) => process.env[one])))`;
  expect(JSON.parse(runBehind(variables, process.execPath, "-e", print, ...names))).toEqual(texts);
});

test("the program gets its arguments unchanged, and replaces the shell", () => {
  writeFileSync(join(folder, "token"), "one");
  const print = `console.log(process.ppid === ${process.pid}, process.argv.slice(1), process.env.TOKEN)`;
  const output = runBehind({ TOKEN: "token" }, process.execPath, "-e", print, "a  b", "$TOKEN");
  expect(output).toBe("true [ 'a  b', '$TOKEN' ] one\n");
});

test("the program does not start if a secret is missing, and the message names the setting", () => {
  expect(() => runBehind({ TOKEN: "missing" }, "echo", "started")).toThrow(/missing/);
});

test("the program starts when the other app is ready, and logs this", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as { readonly port: number };
  server.close();
  await once(server, "close");
  const [file, ...args] = waitEntrypoint([{ host: "127.0.0.1", port }]);
  const waiting = spawn(file!, [...args, "echo", "a  b"]);
  let output = "";
  waiting.stdout.on("data", (text) => (output += String(text)));
  const [said] = (await once(waiting.stderr, "data")) as [Buffer];
  expect(said.toString()).toBe(`after: waits for 127.0.0.1 at port ${port}\n`);
  expect(output).toBe("");
  server.listen(port, "127.0.0.1");
  expect(await once(waiting, "close")).toEqual([0, null]);
  expect(output).toBe("a  b\n");
  server.close();
});

test("an instance that waits can be stopped", async () => {
  const [file, ...args] = waitEntrypoint([{ host: "127.0.0.1", port: 1 }]);
  const waiting = spawn(file!, [...args, "echo", "started"]);
  await once(waiting.stderr, "data");
  waiting.kill("SIGTERM");
  expect(await once(waiting, "exit")).toEqual([143, null]);
});

test("a program run next to the app gets its variables, and does not wait for other apps", () => {
  const [waiting, reading] = [
    waitEntrypoint([{ host: "db", port: 5432 }]),
    secretsEntrypoint({ TOKEN: "token" }),
  ];
  expect(isWaitEntrypoint([...waiting, ...reading])).toBe(true);
  expect(isWaitEntrypoint(reading)).toBe(false);
  expect(secretsEntrypointIn([...waiting, ...reading])).toEqual(reading);
  expect(secretsEntrypointIn(reading)).toEqual(reading);
  for (const none of [waiting, ["/bin/sh", "-c", "serve"], null]) {
    expect(secretsEntrypointIn(none)).toEqual([]);
  }
});

test("the image's own program is behind it", async () => {
  expect(await programBehind(engine, "known", [], [])).toEqual(["/entry", "serve"]);
  expect(await programBehind(engine, "known", ["migrate"], ["PLAIN=1"])).toEqual([
    "/entry",
    "migrate",
  ]);
  await expect(programBehind(engine, "gone", [], [])).rejects.toThrow("no such image");
});

test("variables whose names a shell drops reach the program", async () => {
  const env = { "discovery.type": "single node", "-odd": "a=b", "my-name": "", PLAIN: "$x" };
  const variables = Object.entries(env).map((variable) => variable.join("="));
  const printing = [process.execPath, "-p", "JSON.stringify(process.env)"];
  const [file, ...args] = [...waitEntrypoint([]), ...restoreEnvCommand(variables), ...printing];
  const printed = await runScript(file!, args, { env: { ...process.env, ...env } });
  expect(JSON.parse(printed)).toMatchObject(env);
  expect(await programBehind(engine, "known", [], ["a.b=1"])).toEqual([
    "env",
    "--",
    "a.b=1",
    "/entry",
    "serve",
  ]);
});
