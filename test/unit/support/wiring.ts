/** What Pulumi is told about a stack's resources besides their inputs' values: their order, their options and their secrets. */
import type { RegisterResourceRequest } from "@pulumi/pulumi/proto/resource_pb.js";
import { partsOf } from "../../../lib/naming/urn.ts";
import { isMap } from "../../../lib/system/json.ts";
import { type Deployment, deploy } from "./program.ts";

const secretSignature = "1b47061264138c4ac30d75fd1eb44270";

export class Wiring {
  readonly #all: ReadonlyMap<string, RegisterResourceRequest>;
  /** Without the components. */
  readonly #requests: ReadonlyMap<string, RegisterResourceRequest>;

  private constructor(requests: readonly RegisterResourceRequest[]) {
    this.#all = new Map(requests.map((one) => [titleOf(one.getType(), one.getName()), one]));
    this.#requests = new Map([...this.#all].filter(([, request]) => request.getCustom()));
  }

  /** Also those of components. */
  get titles(): string[] {
    return [...this.#all.keys()];
  }

  /** A resource's dependencies, parent, `deletedWith` and provider, and theirs in turn. */
  deletedAfter(title: string): Set<string> {
    const found = new Set([title]);
    for (const other of found) {
      const request = this.#all.get(other);
      if (request === undefined) continue;
      const provider = request.getProvider().replace(/::[^:]*$/, "");
      const urns = [
        ...request.getDependenciesList(),
        request.getParent(),
        request.getDeletedwith(),
        provider,
      ];
      for (const urn of urns.filter(Boolean)) found.add(titleOfUrn(urn));
    }
    found.delete(title);
    return found;
  }

  static async of(deployment: Deployment): Promise<Wiring> {
    const requests: RegisterResourceRequest[] = [];
    const onRequest = (request: unknown) => requests.push(request as RegisterResourceRequest);
    await deploy({ ...deployment, onRequest });
    return new Wiring(requests);
  }

  /** All resources that Pulumi creates before this one, and deletes after it. A title is like `Command storage`. */
  before(title: string): Set<string> {
    const found = new Set(this.#dependenciesOf(title));
    for (const other of found)
      for (const further of this.#dependenciesOf(other)) found.add(further);
    return found;
  }

  /** A paragraph for each resource. A dependency that follows from another is left out. */
  toString(): string {
    const paragraphs = [...this.#requests.keys()].sort().map((title) => {
      const direct = this.#dependenciesOf(title);
      const implied = new Set(direct.flatMap((other) => [...this.before(other)]));
      const after = direct.filter((other) => !implied.has(other)).sort();
      const facts = Object.entries({ after, ...optionsOf(this.#requests.get(title)!) });
      const lines = facts.flatMap(([name, value]) => {
        if (Array.isArray(value)) return value.length > 0 ? `${name} ${value.join(", ")}` : [];
        return value ? name : [];
      });
      return `${title}: ${lines.join("; ")}`.trim();
    });
    return `${paragraphs.join("\n")}\n`;
  }

  #dependenciesOf(title: string): string[] {
    const titles = this.#requests.get(title)!.getDependenciesList().map(titleOfUrn);
    return [...new Set(titles)].filter((other) => this.#requests.has(other));
  }
}

function optionsOf(request: RegisterResourceRequest) {
  const inputs = request.getObject()!.toJavaScript() as Record<string, unknown>;
  const provider = request.getProvider().replace(/::[^:]*$/, "");
  return {
    through: provider === "" ? [] : [partsOf(provider).name],
    deletedWith: [request.getDeletedwith()].filter(Boolean).map(titleOfUrn),
    deleteBeforeReplace: request.getDeletebeforereplace(),
    retainOnDelete: request.getRetainondelete(),
    protect: request.getProtect(),
    ignoreChanges: request.getIgnorechangesList(),
    // The SDK gives every command that one.
    replaceOnChanges: request.getReplaceonchangesList().filter((path) => path !== "triggers[*]"),
    hasTriggers: "triggers" in inputs,
    secretInputs: Object.keys(inputs)
      .filter((key) => hasSecret(inputs[key]))
      .sort(),
    secretOutputs: request.getAdditionalsecretoutputsList(),
    isSilent: inputs["logging"] === "none",
  };
}

function hasSecret(value: unknown): boolean {
  if (Array.isArray(value)) return value.some(hasSecret);
  return value === secretSignature || (isMap(value) && Object.values(value).some(hasSecret));
}

function titleOfUrn(urn: string): string {
  const { type, name } = partsOf(urn);
  return titleOf(type, name);
}

function titleOf(type: string, name: string): string {
  return `${type.split(":").at(-1)!} ${name}`;
}
