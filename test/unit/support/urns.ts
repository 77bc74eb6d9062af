/** The URNs of a standalone stack, for states that a test writes by hand. `index.identities.test.ts` compares them with the program's. */

/** The parents of the resources whose `TYPE NAME` matches, where `TYPE` is the last word of the token. The first match counts. */
const parents: readonly (readonly [RegExp, string])[] = [
  [/^(Command|RemoteImage) image-[a-z](-\d+)?(-removal)?$/, ""],
  [/^Command (.+-(trial|start)(?<=-app-\w+))$|^Service .+-app$/, "swarm:AppService"],
  [/^(Command|Tag|RegistryImage) pushed-image/, "swarm:PushedImage"],
  [/^(Command|RemoteImage) balancer-image/, "cluster:BalancerImage"],
  [/^(Command|RemoteImage) image/, "cluster:SerfImage"],
  [/^(Command|RemoteImage) .+-workload/, "cluster:WorkloadImage"],
  [/^(Command|Volume) storage/, "cluster:Storage"],
  [/^\w+ (.+-proxy(-.+)?|proxy-check.*|group\.proxy-image.*)$/, "cluster:GroupProxies"],
  [/^\w+ clock/, "cluster:Clock"],
  [/^Container balancer-port-/, "cluster:HeldPorts"],
  [/^\w+ .+-(app(-.+)?|release|\d+-removal)$|^Volume .+-\d+-./, "cluster:App"],
  [/^(Command|Container) (joiners(-.+)?|.+-\d+(-departure|-preparation)?)$/, "cluster:Joiners"],
  [/^Container seed$/, "cluster:Seed"],
  [/^Container host$|^Command host-(config|former)$/, "cluster:HostContainer"],
  [/^Container host-|^Command hosts-config/, "engines:Hosts"],
  [/^Command host(-cleanup)?$/, "cluster:HostAgent"],
  [/^Command secrets-/, "cluster:ClusterSecrets"],
  [/^Command (agents-)?convergence$/, "cluster:Convergence"],
  [/^Command release($|\.)/, "cluster:Release"],
  [/^Command .+-templates$/, "cluster:RenderedTemplates"],
  [/^Command events$/, "cluster:MemberEvents"],
  [/^Command resource-record$/, "cluster:ResourceRecord"],
  [/^Command packages$/, "cluster:Protection"],
  [/^Command formation$/, "swarm:Formation"],
  [/^Command key-rotation$/, "swarm:KeyRotation"],
  [/^Network network$/, "cluster:Network"],
  [/^Volume lease$/, "cluster:Lease"],
  [/^Secret swarm-secrets-/, "swarm:Secrets"],
  [/^Service /, "swarm:AgentService"],
];

/** A name that no resource of a cluster has stands for a user's resource. */
export function urnOf(type: string, name: string, stack = "test"): string {
  const subject = `${type.split(":").at(-1)!} ${name}`;
  const [, parent] =
    (!type.startsWith("serf:") && parents.find(([pattern]) => pattern.test(subject))) || [];
  return `urn:pulumi:${stack}::serf::${parent ? `serf:${parent}$` : ""}${type}::${name}`;
}
