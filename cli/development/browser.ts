/** Headless Chromium, for the tests of the page and for its picture. */
import { type Browser, chromium } from "playwright-core";
import { mayInstall } from "../setup/npm.mjs";
import { findExecutables } from "../../lib/host/searchPath.ts";
import { installPackages, whyPackagesUnavailable } from "../setup/tools/debian.ts";

const names = ["chromium", "chromium-browser", "google-chrome"];

/** Starts the browser, and first installs it where that is possible. A sentence says why there is none. */
export async function startBrowser(): Promise<Browser | string> {
  const obstacle = mayInstall() ? whyPackagesUnavailable() : "is not wanted, by SERF_INSTALL";
  if (findExecutables(...names).length === 0 && obstacle === undefined) {
    // If it fails, the sentence below says so.
    await installPackages("Chromium", "chromium", "fonts-dejavu-core").catch(() => undefined);
  }
  const [executablePath] = findExecutables(...names);
  if (executablePath === undefined) {
    return `There is no Chromium on the PATH, and its installation ${obstacle ?? "has failed"}.`;
  }
  // It has nothing to ask of anybody but the page.
  const args = ["--disable-background-networking", "--disable-component-update", "--disable-sync"];
  return await chromium.launch({ executablePath, args });
}
