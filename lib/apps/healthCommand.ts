/** Health checks by a command: the setting `checkCommand`, or the HEALTHCHECK of an image. */
import { EngineError } from "../docker/api.ts";
import type { Engine } from "../docker/engine.ts";
import { execute } from "../docker/exec.ts";
import type { InspectedContainer } from "../docker/found.ts";
import type { EngineImage } from "../docker/images/pull.ts";
import { containerMask } from "../docker/secrets.ts";
import { onOneLine, shortened } from "../output/printable.ts";
import { checkCommandLabel } from "../naming/labels.ts";
import { secretsEntrypointIn, shell } from "./entrypoint.ts";
import { healthAgentPath } from "./healthAgent.ts";

export interface HealthCommand {
  readonly command: readonly string[];
  /** In milliseconds. */
  readonly timeout: number;
  readonly isFromImage: boolean;
  /** Whether it runs through the health agent. */
  readonly hasAgent: boolean;
}

/** Docker's default, in milliseconds. */
const defaultTimeout = 30_000;

/** How many characters of a failed command's output are shown. */
const shownLength = 300;

/** How many bytes of its end are kept until secrets are masked. */
const keptBytes = 65_536;

/** A worker often shares the image of a web app, whose check it cannot pass. */
const imageCheckAdvice =
  "If that check is meant for another program of the image, set `checkCommand` to a command for this one, or `checkCommand: none`.";

export interface CheckFailure {
  /** The rest of a sentence that begins with the instance. */
  readonly what: string;
  /** Whole sentences. Default: there is no likely cause. */
  readonly advice?: string | undefined;
}

/** Undefined if the container has no health check. */
export function healthCommandOf(
  check: EngineImage["Config"]["Healthcheck"],
  config: Partial<InspectedContainer["Config"]> = {},
): HealthCommand | undefined {
  const [kind, ...words] = check?.Test ?? [];
  if (kind !== "CMD" && kind !== "CMD-SHELL") return undefined;
  const isFromImage = config.Labels?.[checkCommandLabel] === undefined;
  const hasAgent = words[0] === healthAgentPath;
  // An image's check may need the variables of `secretEnvironment`. A declared check already sets them.
  const secrets = isFromImage && !hasAgent ? secretsEntrypointIn(config.Entrypoint ?? null) : [];
  return {
    command: [...secrets, ...(kind === "CMD" ? words : [shell, "-c", ...words])],
    timeout: Math.ceil((check?.Timeout ?? 0) / 1e6) || defaultTimeout,
    isFromImage,
    hasAgent,
  };
}

/** @param path the app's setting `check`, which takes the place of the image's command. */
function applies(
  health: HealthCommand | undefined,
  path: string | undefined,
): health is HealthCommand {
  return health !== undefined && !(health.isFromImage && path !== undefined);
}

/** Whether the balancers and the proxies are to ask the instance's health agent. */
export function heedsAgent(health: HealthCommand | undefined, path: string | undefined): boolean {
  return applies(health, path) && health.hasAgent;
}

/**
 * Runs an instance's health command now. Docker would first run it after its interval, by default 30 s.
 *
 * @param path the app's setting `check`, which takes the place of the image's command.
 * @returns undefined if the command succeeds or does not apply.
 */
export async function runHealthCommand(
  engine: Engine,
  container: string,
  health: HealthCommand | undefined,
  path: string | undefined,
): Promise<CheckFailure | undefined> {
  if (!applies(health, path)) return undefined;
  try {
    await execute(engine, container, health.command, health.timeout, keptBytes);
    return undefined;
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    const name = health.isFromImage ? "the HEALTHCHECK of its image" : "its checkCommand";
    const mask = await containerMask(engine, container);
    const what = `fails ${name} (${onOneLine(shortened(mask(error.reason, true), shownLength))})`;
    return { what, advice: health.isFromImage ? imageCheckAdvice : undefined };
  }
}
