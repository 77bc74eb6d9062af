/** The component provider for programs in other languages. The `plugin` folder has its launch settings and schema. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { clusterType } from "../../lib/naming/resourceTypes.ts";
import { SerfCluster } from "./serfCluster.ts";
import { packageFolder } from "../../lib/pulumi/packageFolder.ts";

const readJson = (path: string): unknown =>
  JSON.parse(readFileSync(join(packageFolder, path), "utf8"));

const { version } = readJson("package.json") as { readonly version: string };
const schema = readJson("plugin/schema.json") as {
  readonly resources: Readonly<Record<string, { readonly properties: object }>>;
};
const outputs = Object.keys(schema.resources[clusterType]!.properties);

function construct(
  name: string,
  type: string,
  inputs: pulumi.Inputs,
  options: pulumi.ComponentResourceOptions,
): Promise<pulumi.provider.ConstructResult> {
  if (type !== clusterType) throw new Error(`${type} is unknown; there is ${clusterType}`);
  const cluster = new SerfCluster(name, inputs, options);
  const outputEntries = Object.entries(cluster).filter(([key]) => outputs.includes(key));
  return Promise.resolve({ urn: cluster.urn, state: Object.fromEntries(outputEntries) });
}

// Not awaited: the SDK loads this file with `require`, which rejects modules with top-level await.
void pulumi.provider.main(
  { version, schema: JSON.stringify({ ...schema, version }), construct },
  process.argv.slice(2),
);
