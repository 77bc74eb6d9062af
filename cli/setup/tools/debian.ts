import { existsSync, readFileSync } from "node:fs";
import { run } from "../../../lib/system/run.ts";
import { during } from "./progress.ts";

/** Why packages cannot be installed here, as the second half of a sentence; undefined when they can. */
export function whyPackagesUnavailable(): string | undefined {
  if (process.getuid?.() !== 0) return "needs root";
  const file = "/etc/os-release";
  const isDebian = /^(ID|ID_LIKE)=.*\b(debian|ubuntu)\b/m;
  if (existsSync(file) && isDebian.test(readFileSync(file, "utf8"))) return undefined;
  return "is supported on Debian and Ubuntu only";
}

export async function installPackages(what: string, ...packages: string[]): Promise<void> {
  const install = () => apt("install", "--yes", "--no-install-recommends", ...packages);
  await during(`installing ${what} (Debian's package ${packages[0]!})`, () =>
    retryAfterAptUpdate(install),
  );
}

/** Whether apt's lists have a package. */
export async function hasPackage(name: string): Promise<boolean> {
  return (await run("apt-cache", ["madison", name], { timeout: 60_000 })).trim() !== "";
}

/** Runs a task; if it fails, updates the package lists and retries. A new machine has no lists, or old ones. */
export async function retryAfterAptUpdate(task: () => Promise<unknown>): Promise<void> {
  try {
    await task();
  } catch {
    await apt("update").catch(() => undefined);
    await task();
  }
}

/** Runs apt-get non-interactively. Waits if another package manager is running. */
function apt(...args: string[]): Promise<string> {
  return run("apt-get", ["-o", "DPkg::Lock::Timeout=120", "--quiet", ...args], {
    timeout: 600_000,
    env: { ...process.env, DEBIAN_FRONTEND: "noninteractive" },
  });
}
