/** The settings of a stack on the nodes of a Swarm. */
import { isRepository } from "../docker/images/registry.ts";
import { flag, oneOf, optionalText } from "./values/kinds.ts";

export const swarmSettings = {
  swarm: oneOf(["off", "services"], {
    description:
      "Whether to run the members as services across all nodes of the Docker engine's Swarm",
    change: "the stack moves to or from a Swarm; destroy the stack first",
    sharing: "printOnly",
  }),
  registry: optionalText({
    description: "The repository that the image is pushed to and that Swarm nodes pull it from",
    meaning: "none; required with engines or swarm",
    allowed:
      "a repository with its registry's host and without a tag, for example registry.example:5000/team/serf",
    parse: (received) => (isRepository(received) ? received : undefined),
    change: "all tasks are replaced",
    sharing: "printOnly",
  }),
  registryUser: optionalText({
    description: "The registry username",
    meaning: "no login",
    allowed: "a name",
    parse: (received) => received,
    sharing: "never",
  }),
  registryPassword: optionalText({
    argument: "pulumi.Input<string>",
    description: "The registry password (a secret)",
    meaning: "no login",
    allowed: "a string",
    parse: (received) => received,
    sharing: "never",
  }),
  registryInsecure: flag(false, {
    description: "Whether the registry is insecure (does not use TLS)",
    sharing: "printOnly",
  }),
  startAfterPowerLoss: flag(false, {
    description:
      "Whether each of the engines runs a container that mounts the Docker socket and starts the containers that Docker " +
      "leaves stopped after a power loss",
    change: "these containers are added or removed",
    sharing: "printOnly",
  }),
};
