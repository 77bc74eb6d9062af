/** Finds what this machine's docker client, or the kind of engine, cannot do for a stack. */
import { builtImage } from "./builtImage.ts";
import type { FallbackImages } from "../serf/image.ts";
import { clientError } from "../docker/client.ts";
import { chosenEngine } from "../docker/context.ts";
import { onEach, onEngine } from "../docker/scope.ts";
import { engineSocket } from "../docker/socket.ts";
import { UserError } from "../host/errors.ts";
import { chooseBuilder, neededFeature } from "../docker/images/builder.ts";
import type { WantedStack } from "../cluster/preflight/singleEngine.ts";

type Wanted = WantedStack & { readonly fallbacks: FallbackImages };

/** @param buildsByClient whether the docker client builds the members' image, and not Pulumi's provider. */
export async function dockerErrors(wanted: Wanted, buildsByClient: boolean): Promise<string[]> {
  const { groups, engines, handlerFolder, hostAgent, hostAgentIn, startAfterPowerLoss } =
    wanted.settings;
  const usesClient =
    buildsByClient ||
    handlerFolder !== undefined ||
    startAfterPowerLoss ||
    (hostAgent && hostAgentIn === "process") ||
    groups.some(({ app }) => app?.image ?? app?.build);
  const ofClient = usesClient ? await onEach(engines, clientError) : [];
  const obstacles = ofClient.some(Boolean)
    ? ofClient
    : [...(await buildErrors(wanted)), ...(await socketErrors(wanted))];
  return [...new Set(obstacles)].filter((obstacle) => obstacle !== undefined);
}

/** Only of images that the stack does not have yet: whoever deploys other changes needs no BuildKit. */
async function buildErrors(wanted: Wanted): Promise<string[]> {
  const obstacles: string[] = [];
  for (const { name: group, app } of wanted.settings.groups) {
    const build = app?.build;
    if (build === undefined || neededFeature(build) === undefined) continue;
    if (wanted.recorded.images.has(builtImage(wanted, { group }, build).ref)) continue;
    await chooseBuilder(build, `groups.${group}.app.build`).catch((error: unknown) => {
      if (!(error instanceof UserError)) throw error;
      obstacles.push(error.message);
    });
  }
  return obstacles;
}

/** The scheduler starts jobs through the engine's socket. */
async function socketErrors({ settings, agents }: Wanted): Promise<(string | undefined)[]> {
  const jobs = agents.apps.filter(({ app }) => app.schedule !== undefined);
  const obstacles = jobs.map(({ group, instances: [job] }) => {
    const engine = settings.engines.find(({ name }) => name === job?.engine);
    return onEngine(engine, async () => {
      if ((await engineSocket()) !== undefined) return undefined;
      return (
        `groups.${group}.app.schedule needs the engine's socket, but the engine is rootless, and ${chosenEngine()?.host ?? "its address"} ` +
        "does not show where that is; set dockerHost to ssh://USER@HOST/run/user/UID/docker.sock"
      );
    });
  });
  return await Promise.all(obstacles);
}
