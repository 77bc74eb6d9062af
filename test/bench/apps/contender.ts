import { docker } from "../../../lib/host/run.ts";
import type { Version } from "./place.ts";

/** A way to run instances of a web server behind a balancer. */
export interface AppContender {
  readonly name: string;
  /**
   * Deploys that many instances of a version, or updates the running ones, and returns when the tool reports
   * completion.
   *
   * @throws Error if the tool reports that the version does not run.
   */
  readonly deploy: (count: number, version: Version) => Promise<unknown>;
  /** The containers of the running instances. */
  readonly instances: () => Promise<string[]>;
  /** The HAProxy container; any one of them if there are several. */
  readonly balancer: () => Promise<string>;
  /** Replaces the balancer's container, as a new image or memory limit does, and returns when that is done. */
  readonly renewBalancer: () => Promise<unknown>;
  readonly remove: () => Promise<unknown>;
}

/** The IDs of the running containers that have all these labels, given as `key=value`. */
export async function running(...labels: readonly string[]): Promise<string[]> {
  const filters = labels.flatMap((label) => ["--filter", `label=${label}`]);
  return (await docker(["ps", "--quiet", ...filters])).split("\n").filter(Boolean);
}

/** The first running container with these labels. */
export async function only(...labels: readonly string[]): Promise<string> {
  const [id] = await running(...labels);
  if (id === undefined) throw new Error(`No container with ${labels.join(" and ")} runs`);
  return id;
}
