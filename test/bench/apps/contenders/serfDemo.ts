import { pause } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { benchLabel } from "../../support/place.ts";
import {
  type AppContender,
  type Deployment,
  existing,
  running,
  stopAndRemove,
} from "../contender.ts";
import { demoImages } from "../images.ts";
import { type AppName, prefix, type Version } from "../names.ts";
import { balancerLabel, type PeerBalancer, startBalancer } from "../peerBalancer.ts";

const roleLabel = `${prefix}.role`;
const versionLabel = `${prefix}.version`;

/** Milliseconds that new instances may take to appear in HAProxy's configuration. */
const joinTimeout = 15_000;

/**
 * The design of Serf's own demo: an event handler lists the web servers in HAProxy's configuration, and reloads it. A
 * script starts the new containers, and stops the old ones when HAProxy has all new ones.
 */
export function serfDemo(haproxy: PeerBalancer): AppContender {
  const balancers = () => running(balancerLabel);
  const startDemoBalancer = () =>
    startBalancer(
      ...["--hostname=balancer", "--network-alias=balancer"],
      `--volume=${haproxy.templateFile}:/etc/haproxy.template:ro`,
      demoImages.balancer,
    );
  let lastNumber = 0;

  async function deploy({ app, count, version }: Deployment): Promise<void> {
    if (lastNumber === 0) {
      await docker(["network", "create", `--label=${benchLabel}=1`, prefix]);
      await startDemoBalancer();
    }
    const ofApp = `${roleLabel}=${app}`;
    const kept = (await existing(ofApp, `${versionLabel}=${version}`)).slice(0, count);
    const obsolete = (await existing(ofApp)).filter((id) => !kept.includes(id));
    const added = Array.from({ length: count - kept.length }, () => `${prefix}-${++lastNumber}`);
    await Promise.all(added.map((name) => startInstance(name, app, version)));
    if (!(await appearInConfig(added))) {
      await stopAndRemove(added);
      throw new Error(`Not all of ${added.join(", ")} have joined`);
    }
    await stopAndRemove(obsolete);
  }

  return {
    name: "Serf's demo",
    deploy,
    instances: () => running(`${roleLabel}=web`),
    balancers,
    replaceBalancers: async () => {
      await stopAndRemove(await balancers());
      await startDemoBalancer();
    },
    remove: async () => {
      await stopAndRemove(await existing(roleLabel));
      await docker(["network", "rm", prefix]);
    },
  };
}

async function startInstance(name: string, app: AppName, version: Version): Promise<void> {
  const labels = [`${benchLabel}=1`, `${roleLabel}=${app}`, `${versionLabel}=${version}`];
  const options = [
    ...["--detach", "--restart=always", `--name=${name}`, `--hostname=${name}`],
    ...[`--network=${prefix}`, `--network-alias=${app}`, `--env=ROLE=${app}`],
    // The agent needs a few seconds to leave, before the server's own ten.
    "--stop-timeout=15",
    ...labels.map((label) => `--label=${label}`),
  ];
  await docker(["run", ...options, demoImages.web(version)], 60_000);
}

async function appearInConfig(names: readonly string[]): Promise<boolean> {
  const deadline = Date.now() + joinTimeout;
  while (Date.now() < deadline) {
    const config = await docker(["exec", `${prefix}-balancer`, "cat", "/tmp/haproxy.cfg"]);
    if (names.every((name) => config.includes(`server ${name} `))) return true;
    await pause(200);
  }
  return false;
}
