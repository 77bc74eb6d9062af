import { printingApp, testEnvFileUpgrade } from "../long/released/envFileUpgrade.ts";
import { describeUnless } from "../support/describeUnless.ts";
import { whyHostsUnavailable } from "../support/hosts/site.ts";
import { stackOnBed } from "./bedStack.ts";

const stack = "e2e-service-env";

describeUnless(whyHostsUnavailable(), "a Swarm service of 0.6.0 with an env file", () => {
  const { bed, project, onBed } = stackOnBed(stack, { engines: 1, managers: 1 });
  const setPassword = ["config", "set", "--stack", stack, "--secret", "registryPassword"];

  testEnvFileUpgrade(project, stack, {
    config: () => ({
      ...bed.serviceSettings,
      registryUser: "ci",
      joiners: 0,
      groups: { web: printingApp },
    }),
    setSecrets: () => project.succeed("pulumi", ...setPassword, "Zq7_registry"),
    instances: () => onBed.idsOn(bed.manager, "app"),
  });
});
