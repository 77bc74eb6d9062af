import { UserError } from "../../../lib/system/errors.ts";
import { run } from "../../../lib/system/run.ts";

/** The address from which this machine gets Debian's packages. */
export async function debianMirror(): Promise<string> {
  const query = ["--format", "$(REPO_URI)", "Origin: Debian", "Label: Debian"];
  const [mirror] = (await run("apt-get", ["indextargets", ...query], { timeout: 600_000 })).split(
    "\n",
  );
  if (mirror) return mirror;
  throw new UserError("apt knows no mirror of Debian; run this on Debian, after `apt-get update`.");
}
