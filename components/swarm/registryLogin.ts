/**
 * The login with which nodes pull the images of services. As an input of a service it would replace that when it
 * changes, with all of its tasks at once. So services get it from the provider, and a command tells them of a new one.
 */
import type * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { isDeepStrictEqual } from "node:util";
import { loginFor } from "../../lib/docker/images/logins.ts";
import { registryOf } from "../../lib/docker/images/registry.ts";
import type { StackPlan } from "../stack/stackPlan.ts";
import { LoginUpdate } from "./loginUpdate.ts";

/**
 * The input `auth` of a service: where the provider cannot know the login, and where an earlier version has set it,
 * until it changes.
 *
 * @param image that of an app. Default: it is in the stack's registry.
 */
export function loginOf(
  plan: StackPlan,
  resource: string,
  image?: string,
): docker.types.input.ServiceAuth | undefined {
  const { user: username, password = "", address } = registryOf(plan.settings);
  const ofRegistry = (name: string) => loginFor(name, [{ address }]) !== undefined;
  // The provider would show an input to the registry of any image.
  if (username === undefined || (image !== undefined && !ofRegistry(image))) return undefined;
  // It finds its own login by the host in an image's name, which those of Docker Hub need not have.
  const hasHost = image === undefined || !ofRegistry("");
  const isKnown = hasHost && plan.cluster.provider === undefined;
  if (isKnown && !isRecorded(plan, resource)) return undefined;
  return { serverAddress: address, username, password: pulumi.secret(password) };
}

function isRecorded({ settings, recorded }: StackPlan, resource: string): boolean {
  const { user: username, password, address: serverAddress } = registryOf(settings);
  const login = { serverAddress, username, password };
  return isDeepStrictEqual(recorded.logins.get(resource), login);
}

/**
 * Gives a new login to the services that have it from the provider, before any of them changes: Swarm would take it for
 * the last change of a service, and not set that back any more if it fails.
 */
export function declareLogin(plan: StackPlan): pulumi.Resource | undefined {
  const { cluster, engine, labels, nameOf, settings } = plan;
  const { user: username, password = "", address } = registryOf(settings);
  if (username === undefined || cluster.provider || isRecorded(plan, "seed")) return undefined;
  const args = { labels, login: { address, username, password } };
  return new LoginUpdate(nameOf("registry-login"), args, engine);
}
