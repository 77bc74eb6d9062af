/** The commands that work on no stack, and parse their arguments themselves. */
import type { CommandLine } from "./types.ts";

export const toolCommands = {
  init: {
    name: "init",
    summary: "Writes a Pulumi project with a stack dev into this folder.",
    example: "--github",
    options: {
      github: { help: "also writes the GitHub workflows, or lists those that are not up to date" },
      force: { help: "with --github, overwrites those workflows" },
    },
  },
  setup: {
    name: "setup",
    summary: "Installs the tools that are missing, and lists them.",
    example: "--env",
    options: {
      "no-engine": { help: "skips Docker and the base images, for a stack that runs elsewhere" },
      env: { help: "prints the variables for plain `pulumi` instead of the list" },
    },
  },
  pulumi: {
    name: "pulumi",
    summary: "Runs Pulumi with the same tools, backend and passphrase.",
    example: "config set joiners 5 --stack dev",
    positionals: ["[ARGUMENT...]"],
  },
} as const satisfies Record<string, CommandLine>;
