/** Generates the schema from which Pulumi generates the types of `SerfCluster` in other languages. */
import { clusterType } from "../../lib/naming/resourceTypes.ts";
import { secretArguments } from "../../lib/settings/arguments.ts";
import {
  type Argument,
  type Arguments,
  clusterArguments,
  isRequired,
  parts,
  sentences,
  typeOf,
} from "./argumentTypes.ts";

/** See https://www.pulumi.com/docs/iac/guides/building-extending/packages/schema. */
type TypeSpec = Readonly<Record<string, unknown>>;

const text = (description?: string) => ({ type: "string", description });
const address = text("The member's IPv4 address on the cluster's network.");

const outputTypes = {
  Member: {
    name: text("The member's name."),
    address: text(
      "The member's IPv4 address on the cluster's network, or the address in `advertise`.",
    ),
    port: {
      type: "integer",
      description:
        "The member's gossip port. Always set with `advertise`; otherwise only if it is not 7946.",
    },
    status: text("The status that Serf reported, for example `alive`."),
    tags: { type: "object", additionalProperties: text(), description: "The member's tags." },
  },
  Seed: {
    name: text("The member's name."),
    ip: address,
    endpoint: text("The `host:port` at which the Docker host can reach the seed's gossip port."),
  },
  BalancerAddress: {
    address: text("The address on which the balancer's ports are published."),
    url: text("For example `http://127.0.0.1:8080`."),
  },
};

const outputs = {
  members: {
    type: "array",
    items: reference("Member"),
    description: "The members that the cluster reported at the end of the last successful `up`.",
  },
  groups: {
    type: "object",
    additionalProperties: { type: "array", items: reference("Member") },
    description:
      "The same members by group. `seed`, `joiner`, `balancer` and `host` also count as groups.",
  },
  seed: { ...reference("Seed"), description: "The member that the others join." },
  network: text(
    "The name of the cluster's Docker network, to which you can attach your own containers.",
  ),
  apps: {
    type: "object",
    additionalProperties: text(),
    description:
      "The address of each app on the cluster's network, by group: `name:port`, or only the name if the app has no port.",
  },
  balancer: {
    ...reference("BalancerAddress"),
    description: "The address at which clients reach the balancer. Unset if there is no balancer.",
  },
};

/** The plugin adds the version. */
export function packageSchema(): string {
  const types = [
    ...Object.entries(parts).map(([name, settings]) => [name, inputs(settings)] as const),
    ...Object.entries(outputTypes).map(([name, fields]) => [name, asOutputs(fields)] as const),
  ];
  const { properties: inputProperties, required: requiredInputs } = inputs(clusterArguments);
  const schema = {
    name: "serf",
    description: "HashiCorp Serf clusters on Docker engines",
    license: "Apache-2.0",
    language: { go: { respectSchemaVersion: true }, nodejs: { respectSchemaVersion: true } },
    types: Object.fromEntries(
      types.map(([name, type]) => [token(name), { type: "object", ...type }]),
    ),
    resources: {
      [clusterType]: {
        isComponent: true,
        description:
          "A HashiCorp Serf cluster on a Docker engine. Creation completes when all members see each other.",
        inputProperties,
        requiredInputs,
        ...asOutputs(outputs),
      },
    },
  };
  return `${JSON.stringify(schema, undefined, 2)}\n`;
}

function asOutputs(properties: object) {
  const required = Object.keys(properties).filter((key) => !["port", "balancer"].includes(key));
  return { properties, required };
}

function inputs(settings: Arguments) {
  const entries = Object.entries(settings);
  const properties = entries.map(([key, setting]) => {
    // Not plain, so that Go programs can pass the outputs of other stacks.
    const spec =
      key === "peers"
        ? { type: "array", items: { type: "string" } }
        : typeSpec(typeOf(key, setting), setting, secretArguments.includes(key));
    return [key, { ...spec, description: sentences(setting, false) }] as const;
  });
  return {
    properties: Object.fromEntries(properties),
    required: entries.filter(([, setting]) => isRequired(setting)).map(([key]) => key),
  };
}

/**
 * Converts a TypeScript type to a schema type. A `pulumi.Input` stays plain unless it is a secret: changing that would
 * break Go programs, where plain and input types differ.
 */
function typeSpec(type: string, setting: Argument, isSecret: boolean): TypeSpec {
  const [, input] = /^pulumi\.Input<(.*)>$/.exec(type) ?? [];
  if (input !== undefined) {
    const spec = typeSpec(input, setting, isSecret);
    return isSecret ? { ...spec, plain: false, secret: true } : spec;
  }
  const [, value] = /^Readonly<Record<string, (.*)>>$/.exec(type) ?? [];
  if (value !== undefined) {
    const additionalProperties = typeSpec(value, setting, isSecret);
    const { plain } = additionalProperties;
    return { type: "object", additionalProperties, plain, ...(!plain && { secret: true }) };
  }
  const [, item] = /^readonly (.*)\[\]$/.exec(type) ?? [];
  if (item !== undefined)
    return { type: "array", items: typeSpec(item, setting, isSecret), plain: true };
  if (type === "unknown") return { $ref: "pulumi.json#/Any", plain: true };
  if (type.startsWith("Serf")) return { ...reference(type), plain: true };
  if (type.startsWith('"')) return { type: "string", plain: true };
  if (type.includes(" | "))
    return {
      oneOf: type.split(" | ").map((part) => typeSpec(part, setting, isSecret)),
      plain: true,
    };
  const isInteger = setting.allowed?.startsWith("a whole number");
  return { type: type === "number" && isInteger ? "integer" : type, plain: true };
}

/** Other languages prefix the type with the package name, and Pulumi may append `Args`. */
function token(name: string): string {
  return `serf:index:${name.replace(/^Serf|Args$/g, "")}`;
}

function reference(name: string): { readonly $ref: string } {
  return { $ref: `#/types/${token(name)}` };
}
