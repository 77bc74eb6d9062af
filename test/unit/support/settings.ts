import { parseSettings, SettingsError } from "../../../lib/settings/settings.ts";

const handlerFiles = [{ name: "load", isExecutable: true }];
/** The previous values of the test stacks. */
const recorded = { subnet: "172.30.0.0/24", gossipPort: 7946, rpcPort: 7373 };
/** Where they are deployed from. */
export const place = { stack: "test", platform: "linux", handlerFiles, recorded } as const;

/** The validation errors of a configuration; empty if it is valid. */
export function settingsErrorsOf(
  values: Record<string, string>,
  where: typeof place | object = {},
): string[] {
  try {
    parseSettings(values, { ...place, ...where });
  } catch (error) {
    if (error instanceof SettingsError) return [...error.errors];
    throw error;
  }
  return [];
}

/** A pattern for an error that contains the text, in which `…` stands for any part of the line. */
export function errorLike(text: string): RegExp {
  return new RegExp(text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&").replaceAll("…", ".*"));
}
