/** Finds handlers that cannot run in an image, before any member gets them. */
import type { Engine } from "../../docker/engine.ts";
import { onOneLine } from "../../output/printable.ts";
import { runTrial, type Trial } from "./trial.ts";

export interface HandlerCheckInput extends Trial {
  /** What the image is to the user, for example `groups.lb.workload`. */
  readonly subject: string;
  /** The setting of each handler, by the handler's name. */
  readonly handlers: Readonly<Record<string, string>>;
}

/** @throws Error that names each handler that cannot run in the image, and says why. */
export async function checkHandlers(engine: Engine, input: HandlerCheckInput): Promise<void> {
  const { subject, handlers } = input;
  const names = Object.keys(handlers);
  const output = await runTrial(engine, input, ["check-handlers", ...names], names.length);
  if (output === undefined) return;
  const problems = output.map((line) => {
    const [name = "", ...problem] = line.split(" ");
    return `\n  - ${onOneLine([handlers[name] ?? name, ...problem].join(" "))}`;
  });
  throw new Error(
    `Some handlers cannot run in the image of ${subject}, so no member was changed:${problems.join("")}\n` +
      "Fix the script or the image, or set the handler only for groups whose image can run it.",
  );
}
