import type { ProgramEdits } from "../baseStack.ts";

/** The code that a user adds at the top of a program. */
export function codeOf({ hasTransform = false, failsAfter }: ProgramEdits): string {
  const transform = `
    import { runtime } from "@pulumi/pulumi";
    runtime.registerResourceTransform(({ type, name, props, opts }) => {
      if (!type.endsWith(":Container") || !/(^|^shop-)db-\\d$/.test(name)) return undefined;
      return { props: { ...props, envs: [...(props["envs"] ?? []), "TZ=UTC"] }, opts };
    });`;
  const failure = `
    import { local } from "@pulumi/command";
    new local.Command("failing", { create: "sleep ${String(failsAfter)}; exit 1" });`;
  return (hasTransform ? transform : "") + (failsAfter === undefined ? "" : failure);
}
