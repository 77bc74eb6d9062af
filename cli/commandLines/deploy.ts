/** The commands that deploy a stack, or manage its apps and data. */
import type { CommandLine } from "./types.ts";

export const deployCommands = {
  start: {
    name: "start",
    summary: "Brings the stack up and prints its members.",
    details: "Installs missing tools first.",
    example: "--stack staging",
    options: { plan: { value: "FILE", help: "applies a saved plan unchanged, or not at all" } },
    state: "usable",
    bringsUp: true,
    changesStack: true,
    takesNewStack: true,
    // A plan's origin has a hash of the decrypted state.
    skipsSecrets: ({ plan }) => plan === undefined,
  },
  preview: {
    name: "preview",
    summary: "Shows what `start` would change, and runs the policies.",
    details: "If no Docker engine answers, it compares with the state only.",
    example: "--summary",
    options: {
      offline: { help: "does not contact the Docker engine" },
      build: { help: "only builds and checks the images, on the docker client's engine" },
      summary: { help: "prints what happens to which member or service, and in which order" },
      markdown: { value: "FILE", help: "writes a review for a pull request to a file" },
      "save-plan": { value: "FILE", help: "saves a plan for the option --plan of `start`" },
    },
    state: "usable",
    isOffline: ({ offline }) => offline === true,
    takesNewStack: true,
    skipsSecrets: (options) => options["save-plan"] === undefined,
  },
  review: {
    name: "review",
    summary: "Brings up a temporary stack with another's settings.",
    details: "It gets free ports, and its secrets from the JSON object in REVIEW_SECRETS.",
    example: "--stack pr-12",
    options: {
      from: { value: "STACK", help: "the stack whose file has the settings; default: dev" },
      address: { value: "IP", help: "where the balancer listens; default: 127.0.0.1" },
      markdown: { value: "FILE", help: "writes the URL and the members to a file" },
    },
    state: "usable",
    bringsUp: true,
    changesStack: true,
    takesNewStack: true,
    skipsSecrets: true,
    ignoresProviderEngine: true,
  },
  stop: {
    name: "stop",
    summary: "Destroys the stack, but keeps its data volumes.",
    example: "--stack staging",
    options: {
      volumes: { help: "also removes the data of apps and workloads, unless retainData is true" },
      yes: { help: "does not ask before it removes what the state does not have" },
      state: {
        value: "ID",
        multiple: true,
        help: "with --yes: also removes the Docker objects of this state, which may belong to another clone or backend",
      },
    },
    state: "any",
    changesStack: true,
  },
  stacks: {
    name: "stacks",
    summary: "Lists all stacks on the stack's Docker engine.",
    example: "--json",
    options: {
      prune: { help: "lists the stacks whose ttl has expired, and destroys them" },
      volumes: { help: "with --prune: also removes the volumes of their apps, with their data" },
      yes: { help: "with --prune: does not ask" },
      json: { help: "prints the list as JSON" },
    },
    changesStack: ({ prune, yes }) => Boolean(prune && yes),
  },
} as const satisfies Record<string, CommandLine>;

export const appCommands = {
  import: {
    name: "import",
    summary: "Converts Compose files to the file of a new stack.",
    details:
      "Lists what differs. Passwords become encrypted secrets. " +
      "Without FILE it reads the files that Compose finds in the project's folder. Exits with 2 if a difference needs " +
      "your decision, or if there is data to copy. For a stack that has settings, it only prints what an import would change.",
    example: "compose.yaml --stack shop",
    positionals: ["[FILE...]"],
    options: {
      "allow-home": { help: "also reads files in your home folder that are outside the project" },
    },
    state: "usable",
    changesStack: true,
    takesNewStack: true,
  },
  rollback: {
    name: "rollback",
    summary: "Gives apps their previous images.",
    details:
      "Without APP it takes the apps of the last release, except those with volumes of their own, or with data and stopFirst. " +
      "Jobs with the same image or build go along. All other settings stay as configured. A second rollback undoes the first.",
    example: "web --stack shop",
    positionals: ["[APP...]"],
    options: {
      list: { help: "lists the kept versions, and changes nothing" },
      to: {
        value: "VERSION",
        help: "the number of a kept version; default: the last one with another image",
      },
      write: {
        help: "also writes the images into the stack's file, so that the next start keeps them",
      },
      older: { help: "goes back although the last release has changed only settings" },
    },
    state: "usable",
    bringsUp: true,
    changesStack: ({ list }) => !list,
  },
  backup: {
    name: "backup",
    summary: "Writes the volumes of a group to a local file.",
    details: "The containers that use them are paused meanwhile.",
    example: "db db.tar.gz --stack shop",
    positionals: ["GROUP", "FILE"],
    state: "usable",
    needsArguments: true,
    takesInvalidState: true,
  },
  restore: {
    name: "restore",
    summary: "Fills the volumes of a group from a backup.",
    details: "Without --in-place it refuses a volume that has data or is in use.",
    example: "db db.tar.gz --stack shop",
    positionals: ["GROUP", "FILE"],
    options: {
      "in-place": {
        help: "saves and replaces the present data, and stops only its containers meanwhile",
      },
      yes: { help: "with --in-place: does not ask" },
    },
    state: "usable",
    needsArguments: true,
    takesInvalidState: true,
    changesStack: true,
  },
} as const satisfies Record<string, CommandLine>;
