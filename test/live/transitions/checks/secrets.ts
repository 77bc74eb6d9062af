/** No secret is in any output, plan or state in plain text. */
import { existsSync, globSync, readFileSync, statSync } from "node:fs";
import { planFile, reviewFile } from "../attempt.ts";
import { secretValues } from "../baseStack.ts";
import type { Deployment } from "../modes/deployment.ts";
import type { Snapshot } from "../snapshot.ts";

/** @param since only files that were written since then are read, in milliseconds. */
export function leakFindings(
  deployment: Deployment,
  snapshots: readonly Snapshot[],
  since: number,
): string[] {
  const { certificate, ...others } = secretValues;
  const privateKey = /PRIVATE KEY-----\n(.*)/.exec(certificate)![1]!;
  const secrets = [
    ...Object.entries(others),
    ["certificate", privateKey],
    ...snapshots.flatMap(generatedSecrets),
  ];
  const files = [
    ...globSync(`${deployment.setup.stateDir}/.pulumi/**`),
    ...[planFile, reviewFile].map((file) => deployment.path(file)),
  ].filter(
    (file) => existsSync(file) && statSync(file).isFile() && statSync(file).mtimeMs >= since,
  );
  const units = snapshots.flatMap(({ members, others }) => [...members, ...others]);
  const texts = [
    ...deployment.takeOutputs().map((output) => ["the output of a command", output]),
    ...files.map((file) => [file, readFileSync(file, "utf8")]),
    ...units.map(([name, { inspected }]) => [
      `\`docker inspect\` of ${name}`,
      JSON.stringify(inspected ?? {}),
    ]),
  ];
  const findings = texts.flatMap(([place, text]) =>
    secrets
      .filter(([, value]) => text!.includes(value!))
      .map(([name]) => `${place!} has the secret ${name!}`),
  );
  return [...new Set(findings)];
}

function generatedSecrets({ members }: Snapshot): string[][] {
  return [...members.values()].flatMap(({ report: { keys = "", configuration = "" } }) => [
    ...[...keys.matchAll(/"([^"]+)"/g)].map(([, key]) => ["gossip key", key!]),
    ...[...configuration.matchAll(/"rpc_auth":"([^"]+)"/g)].map(([, token]) => [
      "RPC token",
      token!,
    ]),
  ]);
}
