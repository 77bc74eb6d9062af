/** `npm run screenshot`: deploys a small site, takes the README's screenshot of its status page, and destroys it. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { rm, writeFile } from "node:fs/promises";
import { createInterface } from "node:readline";
import { clientEngine, runDocker } from "../../lib/docker/engine.ts";
import { UserError } from "../../lib/system/errors.ts";
import { foreground } from "../../lib/system/foreground.mjs";
import { print } from "../../lib/output/printable.ts";
import { stackFileOf } from "../../lib/pulumi/projectFiles.ts";
import { pause } from "../../lib/system/run.ts";
import { main } from "../setup/main.ts";
import { startBrowser } from "./browser.ts";

const picture = "docs/cluster/status.png";

const stack = "shop";
const port = 18_300;
const app = { build: "examples/web", port: 8000 };
const config = {
  "serf:joiners": 0,
  "serf:groups": {
    web: { count: 4, app: { ...app, check: "/" } },
    cart: { count: 2, app: { ...app, path: "/cart" } },
  },
  "serf:balancer": { port },
};

await main(async () => {
  const browser = await startBrowser();
  if (typeof browser === "string") throw new UserError(browser);
  // JSON is valid YAML. The flag "wx" protects an existing stack with this name.
  await writeFile(stackFileOf(stack), JSON.stringify({ config }), { flag: "wx" });
  try {
    if ((await cli("start")) !== 0) return 1;
    const server = spawn(process.execPath, ["cli/status.ts", "--stack", stack, "--serve"]);
    const [line] = (await once(createInterface({ input: server.stdout }), "line")) as [string];
    const [url = ""] = /http:\S+/.exec(line) ?? [];
    const page = await browser.newPage({
      viewport: { width: 1200, height: 520 },
      deviceScaleFactor: 1.5,
    });
    await page.goto(url);
    const stop = new AbortController();
    const requests = sendRequests(stop.signal);
    await pause(20_000);
    await runDocker(clientEngine(), ["restart", `serf-${stack}-web-3`], 60_000);
    await page.getByRole("button", { name: "web-2" }).click();
    await page.mouse.move(0, 0);
    await pause(40_000);
    await page.getByRole("heading", { name: "is healthy" }).waitFor();
    await page.screenshot({ path: picture });
    stop.abort();
    await requests;
    server.kill();
    print(`${picture} is new.`);
    return 0;
  } finally {
    await browser.close();
    // Keep the file if stopping fails, so that `npm stop` can be retried.
    if ((await cli("stop", "--yes")) === 0) await rm(stackFileOf(stack));
  }
});

function cli(name: string, ...args: string[]): Promise<number> {
  return foreground(process.execPath, [`cli/${name}.ts`, "--stack", stack, ...args]);
}

/** Simulates the fluctuating traffic of a small shop. */
async function sendRequests(signal: AbortSignal): Promise<void> {
  for (let count = 0; !signal.aborted; count++) {
    const path = count % 4 === 0 ? "cart" : "";
    void fetch(`http://127.0.0.1:${port}/${path}`).catch(() => undefined);
    await pause(25 + 15 * Math.sin(count / 150));
  }
}
