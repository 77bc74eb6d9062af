/** The stack of "Deploy a version" in docs/cluster/events.md, behind the proxy of docs/cluster/templates.md. */
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { balancerPort, webPort } from "../apps/names.ts";
import { ChildError } from "../support/child.ts";
import { stack } from "../support/place.ts";
import { configurationOf, type ProjectCopy, runScript } from "../support/projectCopy.ts";
import { Observer, type Outcome } from "./observe.ts";
import {
  bad,
  checkCommand,
  imageOf,
  type ImageVersion,
  proxyPort,
  proxyTemplate,
  startTimeout,
} from "./web.ts";

/** The outcomes of changing a payload, or an image. */
export interface OurOutcomes {
  readonly good: Outcome;
  readonly bad: Outcome;
  /** The `up` that restores the good version after the bad one. */
  readonly revert: Outcome;
  /** A good version with `maxUnavailable: 1`. */
  readonly oneAtATime: Outcome;
}

/** What the changes edit. */
interface Declared {
  readonly image: ImageVersion;
  readonly payload: string;
  /** Default: the setting is left out. */
  readonly maxUnavailable?: number;
}

/** Leaves the stack running. */
export async function measureOurs(
  copy: ProjectCopy,
  replicas: number,
  haproxyImage: string,
): Promise<Record<"payload" | "image", OurOutcomes>> {
  const ours = new RolloutStack(copy, replicas, haproxyImage);
  await ours.create();
  const payload = await ours.timeVersions("payload");
  const image = await ours.timeVersions("image");
  // Deployed on its own, so that no timed change includes it.
  await ours.deploy({ maxUnavailable: 1 });
  const slowPayload = await ours.time("payload, one at a time", { payload: "3" });
  const slowImage = await ours.time("image, one at a time", { image: "3" });
  return {
    payload: { ...payload, oneAtATime: slowPayload },
    image: { ...image, oneAtATime: slowImage },
  };
}

class RolloutStack {
  readonly #copy: ProjectCopy;
  readonly #replicas: number;
  readonly #haproxyImage: string;
  readonly #observer: Observer;
  #declared: Declared = { image: "1", payload: "1" };

  constructor(copy: ProjectCopy, replicas: number, haproxyImage: string) {
    this.#copy = copy;
    this.#replicas = replicas;
    this.#haproxyImage = haproxyImage;
    this.#observer = new Observer("127.0.0.1", replicas);
  }

  async create(): Promise<void> {
    const { dir } = this.#copy;
    const handler = "#!/bin/sh\ncat > /www/version\n";
    await mkdir(join(dir, "handlers"));
    await writeFile(join(dir, "handlers", "deploy"), handler, { mode: 0o755 });
    await writeFile(join(dir, "haproxy.cfg.tmpl"), proxyTemplate());
    await this.deploy({});
  }

  /** Times a good version, a bad one and its revert. */
  async timeVersions(kind: "payload" | "image"): Promise<Omit<OurOutcomes, "oneAtATime">> {
    return {
      good: await this.time(kind, { [kind]: "2" }),
      bad: await this.#observer.time(`ours, bad ${kind}`, () => this.#failingUp({ [kind]: bad })),
      revert: await this.time(`revert of the bad ${kind}`, { [kind]: "2" }),
    };
  }

  async deploy(change: Partial<Declared>): Promise<void> {
    await this.#up(change);
    await this.#observer.waitUntilAllServe(this.#declared);
  }

  async time(title: string, change: Partial<Declared>): Promise<Outcome> {
    const outcome = await this.#observer.time(`ours, ${title}`, () => this.#up(change));
    await this.#observer.waitUntilAllServe(this.#declared);
    return outcome;
  }

  async #failingUp(change: Partial<Declared>): Promise<void> {
    try {
      await this.#up(change);
    } catch (error) {
      // Any other failure would be timed as if it were the refusal of the version.
      if (error instanceof ChildError && error.output.includes("fails its checkCommand")) return;
      throw error;
    }
    throw new Error("The `up` of a bad version has succeeded.");
  }

  async #up(change: Partial<Declared>): Promise<void> {
    this.#declared = { ...this.#declared, ...change };
    const { payload, maxUnavailable } = this.#declared;
    const settings = {
      joiners: 0,
      maxUnavailable,
      handlerFolder: "./handlers",
      events: [{ name: "deploy", payload }],
      groups: { web: webGroup(this.#replicas, this.#declared), lb: proxyGroup(this.#haproxyImage) },
    };
    await writeFile(join(this.#copy.dir, `Pulumi.${stack}.yaml`), configurationOf(settings));
    await runScript(this.#copy, "start");
  }
}

function webGroup(count: number, { image, payload }: Declared): object {
  return {
    count,
    handlers: { deploy: { on: "user:deploy" } },
    workload: {
      image: imageOf(image),
      port: webPort,
      checkCommand,
      // A good version's time does not depend on it, and on a busy machine a short one would fail the run.
      ...((image === bad || payload === bad) && { startTimeout }),
      // Swarm, too, continues as soon as a task is healthy.
      minUptime: 0,
    },
  };
}

function proxyGroup(image: string): object {
  const file = "/var/lib/serf/haproxy.cfg";
  const template = { source: "./haproxy.cfg.tmpl", check: "haproxy -c -f", reload: "SIGHUP" };
  return {
    count: 1,
    workload: {
      image,
      command: `haproxy -W -db -f ${file}`,
      port: proxyPort,
      ports: [`${balancerPort}:${proxyPort}`],
      templates: { [file]: template },
    },
  };
}
