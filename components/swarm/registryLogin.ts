/**
 * The login with which nodes pull service images. As a service input, a changed login would replace the service and all
 * of its tasks at once. So services get the login from the provider, and a command updates it.
 */
import type * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { isDeepStrictEqual } from "node:util";
import type { SwarmLoginInput } from "../../lib/cluster/swarm/inventory.ts";
import { loginFor } from "../../lib/docker/images/logins.ts";
import { registryOf } from "../../lib/docker/images/registry.ts";
import type { StackPlan } from "../planning/model/stackPlan.ts";
import { ScriptComponent } from "../runtime/runScript.ts";

/**
 * The `auth` input of a service. It is set only if the provider cannot know the login, or if the state already has it
 * and the login has not changed since.
 *
 * @param image an app's image. Default: an image in the stack's registry.
 */
export function serviceAuth(
  plan: StackPlan,
  resource: string,
  image?: string,
): docker.types.input.ServiceAuth | undefined {
  const { user: username, password = "", address } = registryOf(plan.settings);
  const isInRegistry = (name: string) => loginFor(name, [{ address }]) !== undefined;
  // The provider would send `auth` to whichever registry hosts the image.
  if (username === undefined || (image !== undefined && !isInRegistry(image))) return undefined;
  // The provider looks up its login by the host in the image name, which Docker Hub images may omit.
  const hasHost = image === undefined || !isInRegistry("");
  const providerHasLogin = hasHost && plan.cluster.provider === undefined;
  if (providerHasLogin && !isRecorded(plan, resource)) return undefined;
  return { serverAddress: address, username, password: pulumi.secret(password) };
}

function isRecorded({ settings, recorded }: StackPlan, resource: string): boolean {
  const { user: username, password, address: serverAddress } = registryOf(settings);
  const login = { serverAddress, username, password };
  return isDeepStrictEqual(recorded.logins.get(resource), login);
}

/**
 * Updates the login of the services that get it from the provider, before any service changes. Otherwise Swarm would
 * treat the login update as a service's latest change, and no longer roll back a failed update.
 */
export function declareLogin(plan: StackPlan): pulumi.Resource | undefined {
  const { cluster, link, labels, nameOf, settings } = plan;
  const { user: username, password = "", address } = registryOf(settings);
  if (username === undefined || cluster.provider || isRecorded(plan, nameOf("seed")))
    return undefined;
  const input: SwarmLoginInput = { labels, login: { address, username, password } };
  const run = { create: "swarmLogin", input: pulumi.secret(input) };
  return new ScriptComponent("serf:swarm:RegistryLogin", nameOf("registry-login"), run, link);
}
