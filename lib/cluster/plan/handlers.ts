import type { Labels } from "../../naming/labels.ts";
import { handlersOf } from "../../settings/groups.ts";
import { isBuiltIn } from "../../settings/handlers.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import { planEdition } from "../editions/handlerFolder.ts";
import type { HandlerCheckInput } from "../imageChecks/handlerCheck.ts";

/**
 * The check of the user's handlers in the image of some groups; undefined if those groups have none.
 *
 * @param subject what the image is to the user.
 */
export function handlerCheckOf(
  { settings, labels }: { readonly settings: ClusterSettings; readonly labels: Labels },
  groups: readonly string[],
  subject: string,
): Omit<HandlerCheckInput, "image"> | undefined {
  const entries = groups.flatMap((group) => {
    const own = settings.groups.find(({ name }) => name === group)?.handlers ?? {};
    const settingOf = (name: string) =>
      `${Object.hasOwn(own, name) ? `groups.${group}.` : ""}handlers.${name}`;
    return handlersOf(settings, group)
      .filter((handler) => !isBuiltIn(handler))
      .map(({ name }) => [name, settingOf(name)] as const);
  });
  const { edition } = planEdition(settings);
  return entries.length === 0
    ? undefined
    : { subject, handlers: Object.fromEntries(entries), labels, ...(edition && { edition }) };
}
