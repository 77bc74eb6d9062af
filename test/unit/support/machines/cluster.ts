/** A cluster across machines, on fake engines. Its agents keep keys, see each other and forget each other as Serf's do. */
import { createCipheriv, randomBytes } from "node:crypto";
import type { Duplex } from "node:stream";
import { memberNameLabel, workloadLabel } from "../../../../lib/naming/labels.ts";
import { memberSuffix } from "../../../../lib/naming/names.ts";
import { configFolder, ownKeyringPath } from "../../../../lib/serf/config.ts";
import { keyringFile, newKey, parseKeyring } from "../../../../lib/serf/keyring.ts";
import type { Member } from "../../../../lib/serf/members.ts";
import type { Request } from "../fakeAgent.ts";
import { type FakeContainer, FakeEngine } from "../fakeEngine.ts";
import { runAgent } from "../fakeMembers.ts";

export class Cluster {
  readonly machines: readonly Machine[];
  /** Runs when a request to change keys has reached its first agent. If it throws, the client loses its connection. */
  onKeyRequest: (command: string) => void = () => undefined;

  constructor(stacks: readonly string[]) {
    this.machines = stacks.map((stack, index) => new Machine(this, stack, `192.0.2.${index + 1}`));
  }

  get agents(): Agent[] {
    return this.machines.flatMap(({ agents }) => agents);
  }

  /** Lets the agents that can talk to each other meet, as the seeds' joins of their peers do, and tell of their live members. */
  gossip(): void {
    const live = new Map(this.agents.map((agent) => [agent, agent.live]));
    for (const [agent, direct] of live)
      for (const other of direct.flatMap((next) => live.get(next)!))
        agent.known.set(other, "failed");
  }

  get isWhole(): boolean {
    const present = this.machines.filter(({ isGone }) => !isGone).flatMap(({ agents }) => agents);
    return present.every(({ live }) => live.length === present.length);
  }
}

export class Machine {
  readonly cluster: Cluster;
  readonly stack: string;
  readonly address: string;
  readonly labels;
  readonly engine = new FakeEngine();
  readonly agents: readonly Agent[];
  isCut = false;
  isGone = false;

  constructor(cluster: Cluster, stack: string, address: string) {
    [this.cluster, this.stack, this.address] = [cluster, stack, address];
    this.labels = { "serf.project": "serf", "serf.stack": stack };
    this.agents = ["seed", "joiner-1", "web-1"].map((id, index) => new Agent(this, id, index));
  }

  /** The keys with which new members start. */
  get declared(): readonly string[] {
    return parseKeyring(this.engine.addVolume("config").files.get("keyring")?.content);
  }

  /** Its members cannot say goodbye. */
  lose(): void {
    this.isGone = true;
    for (const agent of this.agents) agent.stop("kill");
  }
}

export class Agent {
  readonly machine: Machine;
  readonly container: FakeContainer;
  readonly memberName: string;
  readonly port: number;
  keys: readonly string[] = [];
  isIsolated = false;
  /** Whether it reaches no other agent, not even on its own machine. */
  isCut = false;
  /** The members that it has met, with the status that each has while it is not live. */
  readonly known = new Map<Agent, "failed" | "left">();
  /** See docker/member/internal/keyring/keyring.go. */
  #saved: { readonly origin: string; readonly keys: readonly string[] } | undefined;

  constructor(machine: Machine, id: string, index: number) {
    const name = `serf-${machine.stack}-${id}`;
    this.machine = machine;
    this.port = 25_000 + 2 * index;
    this.memberName = name + memberSuffix(machine.stack, machine.address, 25_000);
    const labels = {
      ...machine.labels,
      "serf.role": id === "seed" ? "seed" : "joiner",
      [memberNameLabel]: this.memberName,
      ...(id.startsWith("web") && { [workloadLabel]: "web" }),
    };
    const volumes = { [configFolder]: "config" };
    this.container = machine.engine.addContainer(name, { labels, volumes, state: "created" });
    const files: Record<string, string> = {};
    const { on } = runAgent(this.container, () => this.members, files);
    const serveRpc = this.container.serve!;
    this.container.serve = (command, stdio) => {
      if (command[1] === "connect") {
        this.#connect(command[2]!, stdio);
        return;
      }
      for (const [file, { content }] of machine.engine.addVolume("config").files)
        files[`${configFolder}/${file}`] = content;
      files[ownKeyringPath] = keyringFile(this.keys);
      serveRpc(command, stdio);
    };
    for (const command of ["install-key", "use-key", "remove-key"])
      on[command] = (request) => this.#changeKeys(request);
    on["force-leave"] = ({ body, answer }) => {
      const gone = machine.cluster.agents.find(({ memberName }) => memberName === body["Node"])!;
      for (const { known } of this.live) if (known.has(gone)) known.set(gone, "left");
      answer("");
    };
  }

  get isRunning(): boolean {
    return this.container.state === "running";
  }

  /** The agents with which it can talk, including itself. */
  get live(): Agent[] {
    const understands = (a: Agent, b: Agent) => a.keys.includes(b.keys[0]!);
    return this.machine.cluster.agents.filter(
      (other) => this.#reaches(other) && understands(this, other) && understands(other, this),
    );
  }

  get members(): Member[] {
    const { live, known } = this;
    return [...new Set([...live, ...known.keys()])].map((other) => ({
      name: other.memberName,
      address: other.machine.address,
      port: other.port,
      status: live.includes(other) ? "alive" : known.get(other)!,
      tags: {},
    }));
  }

  /** @param how an agent is isolated until its workload has started. */
  start(how: "restarted" | "recreated" | "isolated"): void {
    const { declared, cluster } = this.machine;
    this.stop("leave");
    if (how === "recreated" || this.#saved?.origin !== declared.join()) this.#saved = undefined;
    this.isIsolated = how === "isolated";
    this.keys = this.isIsolated ? [newKey()] : (this.#saved?.keys ?? declared);
    this.container.state = "running";
    cluster.gossip();
  }

  stop(mode: "leave" | "kill"): void {
    if (mode === "leave") for (const { known } of this.live) known.set(this, "left");
    this.known.clear();
    this.container.state = "exited";
  }

  #reaches(other: Agent): boolean {
    const { isRunning, machine } = other;
    if (other !== this && (other.isCut || this.isCut)) return false;
    const isConnected = machine === this.machine || !(machine.isCut || this.machine.isCut);
    return this.isRunning && isRunning && isConnected;
  }

  #connect(endpoint: string, stdio: Duplex): void {
    const other = this.machine.cluster.agents.find(
      ({ machine, port }) => `${machine.address}:${port}` === endpoint,
    );
    if (other === undefined || !this.#reaches(other))
      return void stdio.end("tunnel: failed: connection timed out\n");
    stdio.write("tunnel: connected\n");
    stdio.once("data", () => stdio.end(encryptedMessage(other.keys[0]!)));
  }

  #changeKeys({ command, body, answer, socket }: Request): void {
    const { cluster } = this.machine;
    const asked = this.live;
    const messages: Record<string, string> = {};
    const change = (agent: Agent) =>
      (messages[agent.memberName] = agent.#changeKey(command, String(body["Key"])));
    change(this);
    try {
      cluster.onKeyRequest(command);
    } catch {
      return void socket.destroy();
    }
    const reached = asked.filter((other) => this.#reaches(other));
    for (const agent of reached) change(agent);
    cluster.gossip();
    answer("", { NumNodes: asked.length, NumResp: reached.length, Messages: messages });
  }

  /** Returns the error, if any. */
  #changeKey(command: string, key: string): string {
    const others = this.keys.filter((other) => other !== key);
    const isInstalled = this.keys.includes(key);
    if (command === "use-key" && !isInstalled) return "requested key is not in the keyring";
    if (command === "remove-key" && this.keys[0] === key) return "it is the primary key";
    if (command === "use-key") this.keys = [key, ...others];
    else if (command === "remove-key") this.keys = others;
    else if (!isInstalled) this.keys = [...others, key];
    this.#saved = { origin: this.machine.declared.join(), keys: this.keys };
    return "";
  }
}

/** As memberlist sends it over TCP, with a key of 32 bytes. */
export function encryptedMessage(key: string): Buffer {
  const [content, nonce] = [Buffer.from("error"), randomBytes(12)];
  const header = Buffer.of(10, 0, 0, 0, 1 + nonce.length + content.length + 16);
  const cipher = createCipheriv("aes-256-gcm", Buffer.from(key, "base64"), nonce).setAAD(header);
  const encrypted = [cipher.update(content), cipher.final(), cipher.getAuthTag()];
  return Buffer.concat([header, Buffer.of(1), nonce, ...encrypted]);
}
