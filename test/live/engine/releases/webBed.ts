import { expect } from "vitest";
import { balancerStatus } from "../../../../lib/apps/balancer/control.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { containersWith } from "../../support/inspect.ts";
import { servedDuring } from "../../support/load.ts";
import { ReleaseBed } from "./bed.ts";

/** The example's web server behind a balancer. */
export class WebBed extends ReleaseBed {
  /** @param others the stack's other settings. */
  releaseWeb(count: number, GREETING = "Hello", others: object = {}): Promise<string> {
    const app = { build: "examples/web", port: 8000, check: "/", stopTimeout: 5, startTimeout: 10 };
    const web = { count, app: { ...app, environment: { GREETING } } };
    return this.release({ web }, { balancer: this.balancer, ...others });
  }

  /** Runs the action under load, with at least 10,000 requests. */
  underLoad(work: () => Promise<unknown>) {
    return servedDuring(this.url, 10_000, work);
  }

  /** The container of a member, such as `web-1`. */
  member(name: string): string {
    return `serf-${this.stack}-${name}`;
  }

  /** The running container of an instance; empty if there is none. */
  async instance(index: number): Promise<string> {
    return (await containersWith(this.stack, { member: this.member(`web-${index}`) })).join();
  }

  /** Waits until the balancer has this many servers, all of them up. */
  async allUp(count: number): Promise<void> {
    const statuses = async () => {
      const { servers } = await balancerStatus(clientEngine(), this.member("balancer-1"));
      return servers?.map(({ status }) => status);
    };
    const up = Array.from({ length: count }, () => "up");
    await expect.poll(statuses, { timeout: 60_000, interval: 200 }).toEqual(up);
  }
}
