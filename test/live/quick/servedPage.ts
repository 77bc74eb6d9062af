import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, type TestContext } from "vitest";
import { startBrowser } from "../../../cli/development/browser.ts";
import { skipFor } from "../support/describeUnless.ts";
import type { Project } from "../support/project.ts";

/** Runs `npm run status -- --serve` and a browser during the tests of one file. */
export function servedPage(project: Project, stack: string) {
  let browser: Browser | string;
  let served: ReturnType<Project["start"]>;
  let url = "";

  beforeAll(async () => {
    browser = await startBrowser();
    served = project.start("status", "--stack", stack, "--serve");
    url = await new Promise((resolve, reject) => {
      let message = "";
      served.child.stdout!.on("data", (text: string) => {
        const [found] = /http:\S+/.exec((message += text)) ?? [];
        if (found !== undefined) resolve(found);
      });
      served.ended.then(({ output }) => reject(new Error(output)), reject);
    });
  });

  afterAll(async () => {
    if (typeof browser !== "string") await browser.close();
    served.child.kill();
  });

  /** Skips the test where there is no browser. */
  async function open(
    context: TestContext,
    address = url,
    options: Parameters<Browser["newPage"]>[0] = {},
  ): Promise<Page> {
    if (typeof browser === "string") skipFor(context, browser);
    const page = await (browser as Browser).newPage(options);
    page.setDefaultTimeout(60_000);
    await page.goto(address);
    return page;
  }

  return { url: () => url, open };
}
