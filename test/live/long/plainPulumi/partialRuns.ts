import { expect } from "vitest";
import { docker } from "../../../support/docker.ts";
import { membersIn, withStatus } from "../../support/inspect.ts";
import { atOnce, PlainPulumi } from "../../support/plainPulumi.ts";
import type { Project } from "../../support/project.ts";

interface Named {
  readonly name: string;
}

interface Outputs {
  readonly seed?: Named | null;
  readonly joiners: readonly Named[];
  readonly host?: Named | null;
  readonly members: readonly Named[];
}

const namesOf = (members: readonly Named[]) => members.map(({ name }) => name).sort();

/** A stack that is deployed with `--target`, `--exclude` and `--replace`. */
export class PartialRuns extends PlainPulumi {
  readonly #project: Project;
  readonly #stack: string;

  constructor(project: Project, stack: string) {
    super(project, stack);
    this.#project = project;
    this.#stack = stack;
  }

  /** The members in each output, without the stack's prefix. Pulumi refuses to print them if the state is invalid. */
  async named(): Promise<Record<keyof Outputs, string[]>> {
    const outputs = JSON.parse(await this.succeed("stack", "output", "--json")) as Outputs;
    const short = (members: readonly (Named | null | undefined)[] = []) =>
      namesOf(members.flatMap((member) => member ?? [])).map((name) => this.#short(name));
    const { seed, joiners, host, members } = outputs;
    return {
      seed: short([seed]),
      joiners: short(joiners),
      host: short([host]),
      members: short(members),
    };
  }

  /** The stack's containers, and its host agent. */
  async existing(): Promise<string[]> {
    const filter = `--filter=label=serf.stack=${this.#stack}`;
    const listed = await docker(["ps", "--all", filter, "--format={{.Names}}"]);
    const host = this.#project.hostAgentPid(this.#stack) === undefined ? [] : ["host"];
    return [
      ...listed
        .split("\n")
        .filter(Boolean)
        .map((name) => this.#short(name)),
      ...host,
    ].sort();
  }

  /** Runs a full `up`, after which exactly these members are alive and nothing is left to change. */
  async expectConvergence(members: readonly string[]): Promise<void> {
    await this.succeed("up", ...atOnce);
    const alive = async () => withStatus(await membersIn(`serf-${this.#stack}-seed`), "alive");
    const wanted = members.toSorted();
    await expect
      .poll(async () => (await alive()).map((name) => this.#short(name)).sort())
      .toEqual(wanted);
    const { members: listed, ...others } = await this.named();
    expect([listed, Object.values(others).flat().sort(), await this.existing()]).toEqual([
      wanted,
      wanted,
      wanted,
    ]);
    await this.succeed("preview", "--expect-no-changes");
  }

  #short(name: string): string {
    return name.replace(`serf-${this.#stack}-`, "");
  }
}
