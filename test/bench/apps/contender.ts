import { docker } from "../../support/docker.ts";
import type { AppName, Version } from "./names.ts";

/** The desired state of one app. */
export interface Deployment {
  readonly app: AppName;
  readonly count: number;
  readonly version: Version;
}

/** A way to run instances of a web server behind a balancer. */
export interface AppContender {
  readonly name: string;
  /**
   * Creates or updates an app, and returns when the tool reports completion. The first call also starts the balancer.
   *
   * @throws Error if the tool reports that the version does not run.
   */
  readonly deploy: (deployment: Deployment) => Promise<unknown>;
  /** The running containers of the app `web`. */
  readonly instances: () => Promise<string[]>;
  /** The running HAProxy containers that route requests. */
  readonly balancers: () => Promise<string[]>;
  /** The running containers that hold the host's port. Undefined if the balancer holds it. */
  readonly portProxies?: () => Promise<string[]>;
  /** Replaces every balancer's container, as a new image or memory limit does. */
  readonly replaceBalancers: () => Promise<unknown>;
  readonly remove: () => Promise<unknown>;
}

/** The IDs of the running containers that have all these labels, given as `key=value`. */
export function running(...labels: readonly string[]): Promise<string[]> {
  return containerIds(labels, "--filter=status=running");
}

/** The same, including containers that are stopped or restarting. */
export function existing(...labels: readonly string[]): Promise<string[]> {
  return containerIds(labels, "--all");
}

async function containerIds(labels: readonly string[], option: string): Promise<string[]> {
  const filters = labels.map((label) => `--filter=label=${label}`);
  return (await docker(["ps", "--quiet", option, ...filters])).split("\n").filter(Boolean);
}

/** Stops containers gracefully, all at once, and removes them. */
export async function stopAndRemove(ids: readonly string[]): Promise<void> {
  if (ids.length === 0) return;
  await docker(["stop", ...ids], 60_000);
  await docker(["rm", "--volumes", ...ids], 60_000);
}
