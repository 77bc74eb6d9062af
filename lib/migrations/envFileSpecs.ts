/**
 * In state format 8, an app's spec covers the values of its env files, and its variables lack the list of those to mask.
 * Such a container or service keeps running, with that spec and those variables, until something else replaces it.
 */
import { isMaskList } from "../docker/secrets.ts";
import { unknownString } from "../naming/resourceTypes.ts";
import type { Program } from "../settings/program/program.ts";

type Variables = Pick<Program, "environment" | "fileVariables">;

/** Undefined unless one of the recorded specs is the one that format 8 has for this app. */
export function keptSpec(
  app: Variables,
  hashWith: (environment: Program["environment"]) => string,
  recordedSpecs: readonly (string | undefined)[],
): { readonly spec: string; readonly environment: Program["environment"] } | undefined {
  if (!app.fileVariables?.length) return undefined;
  const { environment } = withoutMaskList(app);
  const spec = hashWith(environment);
  return recordedSpecs.includes(spec) ? { spec, environment } : undefined;
}

/** The app with the variables of a container that has this spec. A {@link keptSpec} ends without a revision. */
export function withKeptVariables<App extends Variables>(app: App, spec: string): App {
  return spec === unknownString || spec.includes(".") ? app : withoutMaskList(app);
}

function withoutMaskList<App extends Variables>(app: App): App {
  if (!app.fileVariables?.some(isMaskList)) return app;
  const isOther = (name: string) => !isMaskList(name);
  const entries = Object.entries(app.environment).filter(([name]) => isOther(name));
  return {
    ...app,
    environment: Object.fromEntries(entries),
    fileVariables: app.fileVariables.filter(isOther),
  };
}
