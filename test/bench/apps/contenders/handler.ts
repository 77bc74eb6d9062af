import { docker, pause } from "../../../../lib/host/run.ts";
import { benchLabel } from "../../support/place.ts";
import { type AppContender, only, running } from "../contender.ts";
import { handlerImages } from "../images.ts";
import { balancerPort, prefix, type Version } from "../place.ts";

const roleLabel = `${prefix}.role`;
const versionLabel = `${prefix}.version`;

/** Milliseconds that a new instance may take to join. */
const joinTimeout = 15_000;

/**
 * Serf's own demo of a balancer: an event handler lists the web servers in HAProxy's configuration, and reloads it. A
 * deployment starts one new container after the other, and stops an old one when the new one has joined.
 */
export function handler(): AppContender {
  const start = (name: string, role: string, image: string, ...more: string[]) => {
    const labels = [`--label=${benchLabel}=1`, `--label=${roleLabel}=${role}`];
    const place = [`--name=${name}`, `--hostname=${name}`, `--network=${prefix}`];
    return docker(["run", "--detach", "--restart=always", ...place, ...labels, ...more, image]);
  };
  const instances = () => running(`${roleLabel}=web`);
  const balancer = `${prefix}-balancer`;
  const stop = async (id: string) => {
    await docker(["stop", "--time=5", id], 20_000);
    await docker(["rm", "--volumes", id]);
  };
  const startBalancer = () => {
    const port = `--publish=127.0.0.1:${balancerPort}:8080`;
    const alias = "--network-alias=balancer";
    return start(balancer, "balancer", handlerImages.balancer, port, alias);
  };
  let started = 0;

  const add = async (version: Version) => {
    const name = `${prefix}-web-${++started}`;
    const label = `--label=${versionLabel}=${version}`;
    await start(name, "web", handlerImages.web(version), label);
    const deadline = Date.now() + joinTimeout;
    const members = ["exec", balancer, "serf", "members", "-status=alive"];
    while (!(await docker(members)).includes(`${name} `)) {
      if (Date.now() > deadline) {
        await docker(["rm", "--force", "--volumes", name]);
        throw new Error(`${name} has not joined`);
      }
      await pause(100);
    }
  };

  return {
    name: "Serf's demo",
    deploy: async (count, version) => {
      if ((await running(`${roleLabel}=balancer`)).length === 0) {
        await docker(["network", "create", `--label=${benchLabel}=1`, prefix]);
        await startBalancer();
      }
      const same = await running(`${roleLabel}=web`, `${versionLabel}=${version}`);
      const old = (await instances()).filter((id) => !same.includes(id));
      for (let index = same.length; index < count; index++) {
        await add(version);
        const replaced = old.pop();
        if (replaced !== undefined) await stop(replaced);
      }
      for (const id of [...old, ...same.slice(count)]) await stop(id);
    },
    instances,
    balancer: () => only(`${roleLabel}=balancer`),
    renewBalancer: async () => {
      await stop(balancer);
      await startBalancer();
    },
    remove: async () => {
      const all = await docker(["ps", "--all", "--quiet", `--filter=label=${roleLabel}`]);
      for (const id of all.split("\n").filter(Boolean)) {
        await docker(["rm", "--force", "--volumes", id]);
      }
      await docker(["network", "rm", prefix]);
    },
  };
}
