/** Keeps Pulumi's last listing of a configuration, without secrets, since starting Pulumi takes longer than many commands. */
import { createHash } from "node:crypto";
import { join } from "node:path";
import { parseJson } from "../../lib/system/json.ts";
import { ownFolder } from "../../lib/pulumi/ownFolder.ts";
import { stackFileOf } from "../../lib/pulumi/projectFiles.ts";
import { readText } from "../../lib/system/localFiles.ts";
import { replaceFile } from "../../lib/system/writtenFiles.ts";
import { hasEmbeddedBackend } from "./stateFiles.ts";

const cacheFile = join(ownFolder, "config-cache.json");

export async function cachedConfig<T>(
  stack: string,
  env: NodeJS.ProcessEnv,
  read: () => Promise<T>,
): Promise<T> {
  // Otherwise Pulumi may take values from elsewhere than the two files.
  if (!hasEmbeddedBackend(env) || env["PULUMI_OPTION_CONFIG_FILE"]) return await read();
  const hash = hashFiles(stack);
  const cache = parseJson(readText(cacheFile) ?? "") as { hash: string; values: T } | undefined;
  if (cache?.hash === hash) return cache.values;
  const values = await read();
  // A file may have been edited meanwhile, and a full disk must not fail a command that only reads.
  if (hashFiles(stack) === hash)
    await replaceFile(cacheFile, JSON.stringify({ hash, values })).catch(() => undefined);
  return values;
}

function hashFiles(stack: string): string {
  const texts = ["Pulumi.yaml", stackFileOf(stack)].map(readText);
  return createHash("sha256").update(JSON.stringify(texts)).digest("hex");
}
