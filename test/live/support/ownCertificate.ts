/** A site with a certificate of its own, and who can read its key. */
import { docker } from "../../support/docker.ts";
import { selfSigned } from "./pebble/pebble.ts";
import type { Project } from "./project.ts";

export const siteName = "site.example";

/** Stores a new certificate as the secret `site`. Returns it, and a line of its private key. */
export async function setNewCertificate(project: Project, stack: string) {
  const { certificate, key } = await selfSigned(project.dir, siteName);
  const set = ["config", "set", "--stack", stack, "--secret", "--path", "secrets.site"];
  await project.succeed("pulumi", ...set, "--", certificate + key);
  return { certificate, keyLine: key.split("\n")[5]! };
}

/** The groups of the members in which root or the agents' user finds the text. Root has no capabilities in most. */
export async function groupsWith(
  text: string,
  stack: string,
  clients: readonly ((args: readonly string[]) => Promise<string>)[] = [docker],
): Promise<string[]> {
  const format = '{{.ID}} {{.Label "serf.role"}} {{.Label "serf.group"}}';
  const search =
    'find /etc /run /serf /tmp /var/lib -type f -exec grep -lF -e "$0" {} + 2> /dev/null || true';
  const groups = new Set<string>();
  for (const client of clients) {
    const list = await client(["ps", "--filter", `label=serf.stack=${stack}`, "--format", format]);
    for (const [, id, group] of list.matchAll(/^(\w+) (?:seed|joiner|host) (.*)$/gm)) {
      for (const user of ["0", "7946:7946"])
        if (await client(["exec", "--user", user, id!, "sh", "-c", search, text]))
          groups.add(group!);
    }
  }
  return [...groups].sort();
}
