/** After exit 0, the output `members` has the members that the seed sees, with the versions that their handlers have set. */
import type { Member } from "../../../../lib/serf/members.ts";
import type { Deployment } from "../modes/deployment.ts";
import type { Snapshot } from "../snapshot.ts";

export async function outputFindings(
  deployment: Deployment,
  { alive }: Snapshot,
): Promise<string[]> {
  const { output } = await deployment.pulumi("stack", "output", "members", "--json");
  const listed = new Map((JSON.parse(output) as Member[]).map(({ name, tags }) => [name, tags]));
  const describe = (tags: Member["tags"] | undefined) =>
    tags === undefined ? "missing" : `at version ${tags["version"] ?? "none"}`;
  return [...new Set([...listed.keys(), ...alive.keys()])].flatMap((name) => {
    const [printed, seen] = [describe(listed.get(name)), describe(alive.get(name))];
    return printed === seen ? [] : `${name} is ${seen}, but ${printed} in the output \`members\``;
  });
}
