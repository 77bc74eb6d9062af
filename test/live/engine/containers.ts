/** Creates a container from the inputs of its resource, through the Docker engine's API. */
import { putFiles } from "../../../lib/docker/archive.ts";
import { clientEngine } from "../../../lib/docker/engine.ts";
import type { ContainerInputs } from "../../../lib/cluster/containers/args.ts";
import { labelsIn } from "../../../lib/naming/labels.ts";

/** The inputs of members, and those that proxies and apps have in addition. */
export interface Inputs extends Partial<
  Omit<ContainerInputs, "capabilities" | "networksAdvanced">
> {
  readonly networksAdvanced: readonly { name: string; ipv4Address?: string; aliases?: string[] }[];
  readonly capabilities?: {
    readonly adds?: string[] | undefined;
    readonly drops?: string[] | undefined;
  };
  readonly entrypoints?: string[];
  readonly healthcheck?: { tests: string[]; interval: string; timeout: string; retries: number };
  readonly sysctls?: Record<string, string> | undefined;
  readonly uploads?: readonly {
    file: string;
    content?: string;
    contentBase64?: string;
    mode?: number | undefined;
  }[];
  readonly start?: boolean;
}

/** The inputs that matter only to the provider. */
const ignored = ["destroyGraceSeconds", "mustRun", "networkMode"];

const post = (path: string, body?: object) =>
  clientEngine().client.request({ method: "POST", path, body, timeout: 60_000 });

/**
 * @returns the container's ID.
 * @throws Error for an input that would be lost here.
 */
export async function createContainer(inputs: Inputs & { name: string }): Promise<string> {
  const { name, networksAdvanced, uploads = [], start = true, ...others } = inputs;
  const [first, ...more] = networksAdvanced.map(({ name, ipv4Address, aliases }) => ({
    name,
    endpoint: { Aliases: aliases, IPAMConfig: ipv4Address && { IPv4Address: ipv4Address } },
  }));
  const { Id: id } = (await post(`/containers/create?name=${name}`, {
    ...specOf(others, first!.name),
    NetworkingConfig: { EndpointsConfig: { [first!.name]: first!.endpoint } },
  })) as { Id: string };
  for (const { name, endpoint } of more) {
    await post(`/networks/${name}/connect`, { Container: id, EndpointConfig: endpoint });
  }
  const files = uploads.map(({ file, content, contentBase64 = "", mode }) => ({
    mode,
    path: file.slice(1),
    content: content === undefined ? Buffer.from(contentBase64, "base64") : Buffer.from(content),
  }));
  if (files.length > 0) await putFiles(clientEngine(), id, files);
  if (start) await post(`/containers/${id}/start`);
  return id;
}

function specOf(inputs: Omit<Inputs, "networksAdvanced">, network: string) {
  const { image, entrypoints, command, envs, labels, hostname, user, healthcheck, ...host } =
    inputs;
  const { stopTimeout, restart, volumes = [], ports = [], logDriver, logOpts, ...limits } = host;
  const { readOnly, tmpfs, capabilities, securityOpts, groupAdds, sysctls, ...resources } = limits;
  const { memory = 0, memorySwap = 0, cpuPeriod, cpuQuota, ...unknown } = resources;
  const lost = Object.keys(unknown).filter((input) => !ignored.includes(input));
  if (lost.length > 0) throw new Error(`Add these inputs to containers.ts: ${lost.join(", ")}.`);

  const nanoseconds = (seconds: string) => Number.parseInt(seconds) * 1e9;
  const byPort = <T>(valueOf: (port: (typeof ports)[number]) => T) =>
    Object.fromEntries(ports.map((port) => [`${port.internal}/${port.protocol}`, valueOf(port)]));
  return {
    Image: image,
    Entrypoint: entrypoints,
    Cmd: command,
    Env: envs,
    Labels: Object.fromEntries(labelsIn(labels)),
    Hostname: hostname,
    User: user,
    StopTimeout: stopTimeout,
    ExposedPorts: byPort(() => ({})),
    Healthcheck: healthcheck && {
      Test: healthcheck.tests,
      Interval: nanoseconds(healthcheck.interval),
      Timeout: nanoseconds(healthcheck.timeout),
      Retries: healthcheck.retries,
    },
    HostConfig: {
      NetworkMode: network,
      RestartPolicy: { Name: restart },
      Binds: volumes.map(
        ({ volumeName, containerPath, readOnly }) =>
          `${volumeName}:${containerPath}:${readOnly ? "ro" : "rw"}`,
      ),
      PortBindings: byPort(({ ip, external }) => [{ HostIp: ip, HostPort: String(external) }]),
      LogConfig: { Type: logDriver, Config: logOpts },
      ReadonlyRootfs: readOnly,
      Tmpfs: tmpfs,
      CapAdd: capabilities?.adds,
      CapDrop: capabilities?.drops,
      SecurityOpt: securityOpts,
      GroupAdd: groupAdds,
      Sysctls: sysctls,
      Memory: memory * 2 ** 20,
      MemorySwap: memorySwap * 2 ** 20,
      CpuPeriod: cpuPeriod,
      CpuQuota: cpuQuota,
    },
  };
}
