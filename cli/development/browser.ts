/** Headless Chromium, for the status page's tests and screenshot. */
import { type Browser, chromium } from "playwright-core";
import { mayInstall } from "../setup/npm.mjs";
import { findExecutables } from "../../lib/system/searchPath.ts";
import { installPackages, whyPackagesUnavailable } from "../setup/tools/debian.ts";

const names = ["chromium", "chromium-browser", "google-chrome"];

/** Starts the browser, installing it first if possible. Returns the reason if there is no browser. */
export async function startBrowser(): Promise<Browser | string> {
  const installProblem = mayInstall() ? whyPackagesUnavailable() : "is not wanted, by SERF_INSTALL";
  if (findExecutables(...names).length === 0 && installProblem === undefined) {
    // A failed installation is reported below.
    await installPackages("Chromium", "chromium", "fonts-dejavu-core").catch(() => undefined);
  }
  const [executablePath] = findExecutables(...names);
  if (executablePath === undefined) {
    return `There is no Chromium on the PATH, and its installation ${installProblem ?? "has failed"}.`;
  }
  // The browser only needs to reach the page under test.
  const args = ["--disable-background-networking", "--disable-component-update", "--disable-sync"];
  return await chromium.launch({ executablePath, args });
}
