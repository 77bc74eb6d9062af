/** After exit 0, the output `members` has the members that the seed sees, with the versions that their handlers have set. */
import type { Member } from "../../../../lib/serf/members.ts";
import type { Deployment } from "../modes/deployment.ts";
import type { Snapshot } from "../snapshot.ts";

const untagged = "without a version";

export async function outputFindings(
  deployment: Deployment,
  { alive }: Snapshot,
): Promise<string[]> {
  const { output } = await deployment.pulumi("stack", "output", "members", "--json");
  const listed = new Map((JSON.parse(output) as Member[]).map(({ name, tags }) => [name, tags]));
  // An overlay network loses some of a new member's first packets, and the seed gets that tag only with a later sync.
  const mayLack = deployment.setup.engines.length > 1;
  return [...new Set([...listed.keys(), ...alive.keys()])].flatMap((name) => {
    const [printed, seen] = [describe(listed.get(name)), describe(alive.get(name))];
    if (printed === seen || (mayLack && [printed, seen].includes(untagged))) return [];
    return `${name} is ${seen}, but ${printed} in the output \`members\``;
  });
}

function describe(tags: Member["tags"] | undefined): string {
  if (tags === undefined) return "missing";
  return tags["version"] === undefined ? untagged : `at version ${tags["version"]}`;
}
