import type { ProgramEdits } from "../baseStack.ts";

/** The file that appears when an `up` stops its first member. */
export const stopFile = "stopped";

/** The code that a user adds at the top of a program. */
export function codeOf({ hasTransform = false, hasFailure = false }: ProgramEdits): string {
  const transform = `
    import { runtime } from "@pulumi/pulumi";
    runtime.registerResourceTransform(({ type, name, props, opts }) => {
      if (!type.endsWith(":Container") || !/(^|^shop-)db-\\d$/.test(name)) return undefined;
      return { props: { ...props, envs: [...(props["envs"] ?? []), "TZ=UTC"] }, opts };
    });`;
  // The members should wait for this resource, so it also fails without a stop.
  const failure = `
    import { local } from "@pulumi/command";
    new local.Command("failing", { create: "for i in $(seq 100); do [ -e ${stopFile} ] || sleep 0.2; done; exit 1" });`;
  return (hasTransform ? transform : "") + (hasFailure ? failure : "");
}
