/** What it means when a registry does not say which image a tag names. */
import { UserError } from "../../system/errors.ts";
import { onOneLine, shortened } from "../../output/printable.ts";
import type { ImagePullInput } from "./pull.ts";

export interface RegistryFailure {
  /** `unavailable` is everything else: no connection, a server error, or no such image. */
  readonly kind: "unauthorized" | "rate limited" | "download failed" | "unavailable";
  /** In the words of the engine or the registry. */
  readonly reason: string;
}

/**
 * The engine passes on only the text of a registry's error: its code, or else the HTTP status.
 *
 * Source: https://github.com/opencontainers/distribution-spec/blob/v1.1.0/spec.md#error-codes
 */
export function registryFailure(reason: string): RegistryFailure {
  // Names and addresses may contain any of the words.
  const words = reason.replaceAll(/"[^"]*"|\S*\/\S*/g, "");
  if (/\btoomanyrequests:|too many requests|(HTTP|status( code)?:?) 429\b/i.test(words)) {
    return { kind: "rate limited", reason };
  }
  const refusal =
    /(^|: )(unauthorized|denied)\b|access denied|authorization failed|authentication required|no basic auth|\b40[13] (unauthorized|forbidden)|(HTTP|status( code)?:?) 40[13]\b/im;
  return { kind: refusal.test(words) ? "unauthorized" : "unavailable", reason };
}

/** How many characters of the reason are shown. */
const shownLength = 400;

/**
 * An `up` that could follow a tag must not succeed with the old image. But it has to work without a network.
 *
 * @returns a warning.
 * @throws UserError if the registry has refused.
 */
export function warnOrRefuse(
  { setting, image }: ImagePullInput,
  { kind, reason }: RegistryFailure,
): string {
  const subject = `${setting} is ${image}, but`;
  const said = onOneLine(shortened(reason.trim().replace(/\.$/, ""), shownLength));
  if (kind === "unavailable") {
    return `${subject} its registry could not say whether the tag has moved: ${said}. The engine's image is used, which may be outdated.`;
  }
  if (kind === "download failed") {
    throw new UserError(`${subject} the tag's new image could not be pulled: ${said}.`);
  }
  const advice =
    kind === "rate limited" ? "Try again later, run `docker login`" : "Run `docker login`";
  throw new UserError(
    `${subject} its registry refuses to say whether the tag has moved: ${said}. ${advice}, or name the image by its digest.`,
  );
}
