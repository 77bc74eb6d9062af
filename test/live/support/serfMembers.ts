import { compareNames } from "../../../lib/output/names.ts";
import type { Member } from "../../../lib/serf/members.ts";

/**
 * Parses the output of `serf members -format=json`, sorted by name.
 *
 * @throws SyntaxError when the text is not a list of members.
 */
export function parseMembers(text: string): Member[] {
  const { members } = JSON.parse(text) as { members?: SerfMember[] | null };
  if (members === undefined) throw new SyntaxError(`not a list of Serf members: ${text}`);
  return (members ?? [])
    .map(({ name, addr, status, tags }) => ({
      name,
      address: addr.replace(/:\d+$/, ""),
      ...(!addr.endsWith(":7946") && { port: Number(addr.split(":").at(-1)) }),
      status,
      tags: tags ?? {},
    }))
    .sort((a, b) => compareNames(a.name, b.name));
}

interface SerfMember {
  readonly name: string;
  readonly addr: string;
  readonly status: Member["status"];
  readonly tags?: Record<string, string> | null;
}
