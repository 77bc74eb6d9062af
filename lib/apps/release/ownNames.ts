/**
 * Inside an instance, its group's names lead to the instance itself. Otherwise the previous version would answer a health
 * check such as `pg_isready -h db`, and an app could not listen at its own name.
 */
import type { Engine } from "../../docker/engine.ts";
import { inspect } from "../../docker/inventory.ts";

/**
 * Makes the names resolve to a stopped container's own address, for that container only. Docker calls this a link. The
 * provider cannot declare one, and Docker takes it only when it connects a container to a network.
 *
 * @param aliases further names, which lead to it from all containers.
 */
export async function linkOwnNames(
  engine: Engine,
  container: string,
  names: readonly string[],
  aliases: readonly string[],
): Promise<void> {
  const { Name, State, NetworkSettings } = await inspect(engine, container);
  if (State.Running) return;
  const name = Name.replace(/^\//, "");
  const [connection] = Object.entries(NetworkSettings.Networks ?? {});
  // If this process was killed between the two requests below.
  if (connection === undefined) {
    throw new Error(
      `The container ${name} has no network. Run \`docker rm ${name}\`, and then \`up\` again.`,
    );
  }
  const [network, { Aliases }] = connection;
  const request = (action: string, options: object = {}) =>
    engine.client.request({
      method: "POST",
      path: `/networks/${network}/${action}`,
      body: { Container: container, ...options },
    });
  await request("disconnect");
  await request("connect", {
    EndpointConfig: {
      Aliases: [...new Set([...(Aliases ?? []), ...aliases])],
      Links: names.map((alias) => `${name}:${alias}`),
    },
  });
}
