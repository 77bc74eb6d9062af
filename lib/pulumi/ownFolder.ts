// Apart from projectFiles.ts, whose YAML parser would otherwise be loaded by every helper script.

/** The folder, ignored by git, of the state backend, the passphrase, records of active runs and the host agents. */
export const ownFolder = ".serf";
