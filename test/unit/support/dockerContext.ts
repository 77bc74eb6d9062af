import { createHash } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Writes the files as `docker context create` does. Returns the folder for the context's certificates, which is not created. */
export function writeContext(folder: string, name: string, host: string): string {
  const id = createHash("sha256").update(name).digest("hex");
  const meta = join(folder, "contexts", "meta", id);
  mkdirSync(meta, { recursive: true });
  const Endpoints = { docker: { Host: host, SkipTLSVerify: false } };
  writeFileSync(join(meta, "meta.json"), JSON.stringify({ Name: name, Endpoints }));
  return join(folder, "contexts", "tls", id, "docker");
}
