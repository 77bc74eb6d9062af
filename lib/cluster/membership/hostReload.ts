/** Reloads the host agent process, which keeps the tags that were set at run time. */
import { readFile, writeFile } from "node:fs/promises";
import type { ReloadableConfig } from "../../serf/config.ts";
import { agentFiles, reloadAgentConfig } from "../../serf/process.ts";
import { mergeTags } from "../../serf/tags.ts";
import { hostProcessIn } from "./own.ts";
import { type HostView, membersSeenBy } from "./views.ts";

type Config = Pick<ReloadableConfig, "tags">;

/** @param config the agent's new configuration, as JSON. Default: the previous one, which restores the declared tags. */
export async function reloadHostAgent(view: HostView, config?: string): Promise<void> {
  const files = agentFiles(view.dir);
  const previous = JSON.parse(await readFile(files.config, "utf8")) as Config;
  const previouslyDeclared = JSON.parse(
    await readFile(files.declaredTags, "utf8"),
  ) as Config["tags"];
  const next =
    config === undefined
      ? { ...previous, tags: previouslyDeclared }
      : (JSON.parse(config) as Config);
  const [agent] = hostProcessIn(view);
  const self = (await membersSeenBy(view)).find(({ name }) => name === agent?.memberName);
  const tags = mergeTags(self?.tags ?? {}, previouslyDeclared, next.tags);
  await writeFile(files.config, JSON.stringify({ ...next, tags }), { mode: 0o600 });
  reloadAgentConfig(view.dir);
  await recordDeclaredTags(view.dir, next.tags);
}

export async function recordDeclaredTags(dir: string, tags: Config["tags"]): Promise<void> {
  await writeFile(agentFiles(dir).declaredTags, JSON.stringify(tags), { mode: 0o600 });
}
