/**
 * Swarm's secrets and configs. Pulumi names them, so that a new one can be created while services still use the old
 * one.
 */
import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { labelList, type Labels } from "../../lib/naming/labels.ts";
import { type GivenIdentity, identify } from "../runtime/resourceRecord.ts";

export type SecretFile = docker.types.input.ServiceTaskSpecContainerSpecSecret;

export type SwarmSecret = Pick<SecretFile, "secretId" | "secretName">;

export function declareSecret(
  name: string,
  text: pulumi.Input<string>,
  labels: Labels,
  parent: pulumi.Resource,
  identity: GivenIdentity = {},
): SwarmSecret {
  const data = pulumi.output(text).apply((content) => Buffer.from(content).toString("base64"));
  const args = { data: pulumi.secret(data), labels: labelList(labels) };
  const secret = identify(new docker.Secret(name, args, { parent }), identity);
  return { secretId: secret.id, secretName: secret.name };
}

/** @param data in base64. As an output it is a secret, also where the state has it in plain text. */
export function declareConfig(
  name: string,
  data: pulumi.Input<string>,
  labels: Labels,
  parent: pulumi.Resource,
): Pick<docker.types.input.ServiceTaskSpecContainerSpecConfig, "configId" | "configName"> {
  const args = { data, labels: labelList(labels) };
  const additionalSecretOutputs = typeof data === "string" ? [] : ["data"];
  const config = new docker.ServiceConfig(name, args, { parent, additionalSecretOutputs });
  return { configId: config.id, configName: config.name };
}
