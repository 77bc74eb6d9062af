/** What older Docker engines get wrong with published ports if their option `userland-proxy` is false. */
import { type Engine, pingEngine } from "./engine.ts";
import { hasUserlandProxy } from "./userlandProxy.ts";

const defects = {
  // A packet that arrives while its port has no NAT rule leaves an entry without NAT, which each further packet keeps alive. The
  // proxy would receive those packets. Source: https://github.com/moby/moby/pull/44752
  staleEntries: {
    fixedIn: 23,
    effect:
      "stale conntrack entries keep UDP packets from a member that was killed or rebooted, for good",
  },
  // The chains DOCKER-ISOLATION-STAGE-1 and -2 drop them. The proxy would send them from the host itself.
  isolatedNetworks: {
    fixedIn: 29,
    effect: "the members of two stacks on this host cannot reach each other's ports",
  },
};

interface ProxyDefect {
  /** False if the engine's configuration cannot be read from here. */
  readonly isCertain: boolean;
  /** The cause and its repair, as a sentence without the period. */
  readonly text: string;
}

/** Undefined if the engine does not have the defect. */
export async function findProxyDefect(
  engine: Engine,
  kind: keyof typeof defects,
): Promise<ProxyDefect | undefined> {
  const { fixedIn, effect } = defects[kind];
  const version = await pingEngine(engine);
  // The version of a development build is no number.
  if (!(Number.parseInt(version) < fixedIn)) return undefined;
  const hasProxy = await hasUserlandProxy(engine);
  if (hasProxy === true) return undefined;
  const isCertain = hasProxy === false;
  const cause = isCertain
    ? `Docker ${version} runs without its userland proxy, so ${effect};`
    : `Docker ${version} may run without its userland proxy, which cannot be seen from here. If so, ${effect}; then`;
  return {
    isCertain,
    text: `${cause} set "userland-proxy" to true in its daemon.json and restart Docker, or upgrade it to version ${fixedIn} or later`,
  };
}
