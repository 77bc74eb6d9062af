import { randomBytes } from "node:crypto";
import { basename } from "node:path";
import type { Engine } from "../../docker/engine.ts";
import { describeLogTail } from "../../docker/logs.ts";
import type { ContainerLimits } from "../../docker/limits.ts";
import { startContainer, stateOf } from "../../docker/requests.ts";
import { withContainer, type TemporarySpec } from "../../docker/temporary.ts";
import { poll } from "../../system/poll.ts";
import type { Labels } from "../../naming/labels.ts";
import {
  configFile,
  configFolder,
  dataFolder,
  groupConfig,
  keyringPath,
  tokenPath,
} from "../../serf/config.ts";
import { keyringFile, newKey } from "../../serf/keyring.ts";
import { writeConfigFiles } from "../containers/configVolume.ts";
import {
  describeContainer,
  engineContainer,
  agentTmpfsOptions,
} from "../containers/description.ts";
import { containerView, membersSeenBy } from "../membership/views.ts";

export interface ImageCheckInput {
  readonly image: string;
  readonly limits: ContainerLimits;
  readonly labels: Labels;
  /** Seconds until the agent must answer. */
  readonly timeout: number;
}

/** The agent is the only member of its cluster. */
const trial = { name: "trial", address: "127.0.0.1", group: "trial" };

/** Starts an agent in a container without a network, with the same restrictions and limits as a member. */
export async function checkImage(engine: Engine, input: ImageCheckInput): Promise<void> {
  await withContainer(engine, trialContainer(input), async (container) => {
    const token = randomBytes(16).toString("hex");
    await writeConfigFiles(engine, container, [
      [configFile(trial.group), groupConfig({ tags: {}, join: [] }, token)],
      [basename(tokenPath), token],
      [basename(keyringPath), keyringFile([newKey()])],
    ]);
    const failure = await startAndCheck(engine, container, input.timeout);
    if (failure !== undefined) {
      throw new Error(
        `The image ${input.image} was tried, and ${failure}, so no member was replaced. ${await describeLogTail(engine, container)}`,
      );
    }
  });
}

function trialContainer({ image, limits, labels }: ImageCheckInput): TemporarySpec {
  const description = describeContainer({
    ...trial,
    image,
    limits,
    network: "none",
    volumes: { config: "", data: "" },
  });
  const { HostConfig, ...container } = engineContainer(description, labels);
  return {
    ...container,
    HostConfig: {
      ...HostConfig,
      Tmpfs: { ...HostConfig.Tmpfs, [dataFolder]: agentTmpfsOptions },
      // An anonymous volume is removed together with the container.
      Mounts: [{ Type: "volume", Target: configFolder }],
    },
  };
}

/** @returns why the agent failed to start, or undefined once it responds. */
async function startAndCheck(
  engine: Engine,
  container: string,
  timeout: number,
): Promise<string | undefined> {
  try {
    await startContainer(engine, container);
  } catch (error) {
    return `its container does not start (${(error as Error).message})`;
  }
  const silent = `its agent did not answer within ${timeout} s`;
  const whyNotAlive = async () => {
    const members = await membersSeenBy(containerView({ name: container, engine })).catch(() => []);
    if (members.some(({ status }) => status === "alive")) return undefined;
    return (await stateOf(engine, container)).isRunning ? silent : "its agent ended";
  };
  return await poll(whyNotAlive, {
    until: (reason) => reason !== silent,
    timeout: timeout * 1000,
    interval: 100,
  });
}
