/** Up to state format 8, the hashes of retired gossip keys are in a file of the configuration volume, not in the state. */
export function listedKeyHashes(files: ReadonlyMap<string, string> | undefined): string[] {
  return files?.get("retired-keys")?.split("\n") ?? [];
}
