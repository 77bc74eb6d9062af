import { afterAll, beforeAll, expect, vi } from "vitest";
import { parse } from "yaml";
import { docker } from "../../../../support/docker.ts";
import type { Config, Project } from "../../../support/project.ts";
import { projectWith } from "../../../support/stack.ts";
import { provideEtcd, useEtcdImage } from "./image.ts";
import { Writer } from "./writer.ts";

/** Runs the docker client on one engine. */
type Docker = (args: readonly string[], timeout: number) => Promise<string>;

/** Where a stack runs. */
interface Place {
  /** The seed is on the first. */
  readonly engines: readonly Docker[];
  readonly settings: Config;
}

/** The example on this machine's engine, which exists during the tests of one file. */
export function localEtcd(name: string): EtcdStack {
  const copy = `${name}-copy`;
  const project = projectWith({ [name]: {}, [copy]: {} }, { isUp: false, timeout: 900_000 });
  const etcd = new EtcdStack(project, [name, copy], () => ({ engines: [docker], settings: {} }));
  beforeAll(async () => {
    useEtcdImage(project, await provideEtcd());
    await etcd.run("start");
    await etcd.expectIntact();
  });
  return etcd;
}

interface Answer {
  readonly kvs?: readonly { readonly key: string }[];
  readonly members?: readonly { readonly peerURLs: string[]; readonly isLearner?: boolean }[];
  readonly header: { readonly cluster_id: string; readonly member_id: string };
  readonly leader?: string;
}

const timeout = 60_000;
const patiently = { timeout: 240_000, interval: 1000 };

/** The stack of the etcd example, and a client that writes to it from its first `up` until the tests end. */
export class EtcdStack {
  readonly project: Project;
  /** The stack's name, and that of the empty stack to which a restore moves. */
  readonly names: [string, string];
  count = 3;
  /** Settings of the workload, besides those of the example. */
  version: object = {};
  readonly #place: () => Place;
  #writer: Writer | undefined;
  #clusterId: string | undefined;

  constructor(project: Project, names: [string, string], place: () => Place) {
    this.project = project;
    this.names = names;
    this.#place = place;
    afterAll(() => this.#writer?.stop());
  }

  get name(): string {
    return this.names[0];
  }

  get writer(): Writer {
    return (this.#writer ??= new Writer((script) => this.#inSeed(script)));
  }

  get indices(): number[] {
    return Array.from({ length: this.count }, (_, index) => index + 1);
  }

  container(index: number): string {
    return `serf-${this.name}-etcd-${index}`;
  }

  /** Writes the stack's file: the example's, in which a user has changed the count. */
  #configure(): void {
    const example = this.project.read("examples/stacks/Pulumi.etcd.yaml");
    const { config } = parse(example.replace("count: 3", `count: ${this.count}`)) as {
      config: { "serf:groups": { etcd: { workload: object } } };
    };
    const { etcd } = config["serf:groups"];
    const groups = { etcd: { ...etcd, workload: { ...etcd.workload, ...this.version } } };
    const others = { hostAgent: false, joiners: 0, ...this.#place().settings };
    this.project.configure(this.name, { ...others, groups });
  }

  run(command: string, ...args: string[]): Promise<string> {
    this.#configure();
    return this.project.succeed(command, ...args, "--stack", this.name);
  }

  /** The positions of the engines that have a member's volume. */
  async enginesWithData(index: number): Promise<number[]> {
    const filter = `--filter=name=^${this.container(index)}-data$`;
    const found = await Promise.all(
      this.#place().engines.map((docker) => docker(["volume", "ls", "--quiet", filter], timeout)),
    );
    return found.flatMap((names, position) => (names === "" ? [] : position));
  }

  /** Runs the docker client on a member's engine. */
  async dockerOf(index: number, ...args: string[]): Promise<string> {
    const [position] = await this.enginesWithData(index);
    return await this.#place().engines[position!]!(args, timeout);
  }

  /** The index of etcd's leader. */
  async leader(): Promise<number> {
    for (const index of this.indices) {
      const { header, leader } = await this.#ask(index, "maintenance/status");
      if (leader === header.member_id) return index;
    }
    throw new Error("etcd has no leader.");
  }

  /** Waits until a write that began after this call is acknowledged. */
  async expectWrites(): Promise<void> {
    const now = Date.now() / 1000;
    const latest = () => this.writer.acknowledged.at(-1)?.time ?? 0;
    await vi.waitFor(() => expect(latest(), "the last write").toBeGreaterThan(now), patiently);
  }

  /** Expects that writes go on during a change, except for as long as an election and a few timeouts take. */
  async expectQuorumDuring(change: () => Promise<unknown>): Promise<void> {
    const began = Date.now() / 1000;
    await change();
    await this.expectWrites();
    expect(this.writer.longestPause(began), "seconds without a write").toBeLessThan(10);
  }

  /**
   * The invariant: etcd's members are the declared ones and vote, they are still the first cluster, and each has every
   * acknowledged write.
   */
  async expectIntact(): Promise<void> {
    await this.expectWrites();
    const voters = async () =>
      (await this.#ask(1, "cluster/member/list"))
        .members!.map(({ peerURLs, isLearner }) => (isLearner ? "a learner" : peerURLs.join()))
        .sort();
    const declared = this.indices.map((index) => `http://etcd-${index}:2380`);
    await vi.waitFor(async () => expect(await voters()).toEqual(declared), patiently);
    const acknowledged = this.writer.acknowledged.map(({ key }) => key);
    for (const index of this.indices) {
      const everything = { key: "AA==", range_end: "AA==", keys_only: true };
      const { kvs = [], header } = await vi.waitFor(
        () => this.#ask(index, "kv/range", everything),
        patiently,
      );
      const present = new Set(kvs.map(({ key }) => key));
      const lost = acknowledged.filter((key) => !present.has(key));
      expect(lost, `the acknowledged writes that etcd-${index} lacks`).toEqual([]);
      expect(header.cluster_id).toBe((this.#clusterId ??= header.cluster_id));
    }
  }

  async #ask(index: number, path: string, request: object = {}): Promise<Answer> {
    const url = `http://etcd-${index}:2379/v3/${path}`;
    const post = `timeout 20 wget -qO- --post-data '${JSON.stringify(request)}' ${url}`;
    return JSON.parse(await this.#inSeed(post)) as Answer;
  }

  #inSeed(script: string): Promise<string> {
    const [docker] = this.#place().engines;
    return docker!(["exec", `serf-${this.name}-seed`, "sh", "-c", script], timeout);
  }
}
