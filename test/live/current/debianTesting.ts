import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { run } from "../../../lib/system/run.ts";
import { debianMirror } from "../support/debianMirror.ts";

/**
 * Fetches the lists of Debian's testing suite from this machine's mirror into a folder. The machine's own lists stay as they are.
 *
 * @returns an environment in which apt's programs use them.
 */
export async function debianTesting(folder: string): Promise<NodeJS.ProcessEnv> {
  const mirror = await debianMirror();
  await mkdir(join(folder, "lists", "partial"), { recursive: true });
  const source = `[signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] ${mirror} testing main`;
  await writeFile(join(folder, "sources.list"), `deb ${source}\ndeb-src ${source}\n`);
  const settings = {
    "Dir::Etc::SourceList": join(folder, "sources.list"),
    "Dir::Etc::SourceParts": "-",
    "Dir::State::Lists": join(folder, "lists"),
    "Dir::State::Status": "/dev/null",
    "Dir::Cache": folder,
  };
  const lines = Object.entries(settings).map(([name, value]) => `${name} "${value}";\n`);
  await writeFile(join(folder, "apt.conf"), lines.join(""));
  const env = { ...process.env, APT_CONFIG: join(folder, "apt.conf") };
  await run("apt-get", ["update"], { env, timeout: 600_000 });
  return env;
}
