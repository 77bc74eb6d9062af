/** The backups that released versions have written, and the data in them. */
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { pack } from "tar-stream";

/** The archive of the group `db` of a recorded stack. */
export function backupOf(stack: string): string {
  return join(import.meta.dirname, "backups", `${stack}.tar.gz`);
}

/** `user::rw-,user:72:rw-,group::r--,mask::rw-,other::---` as Linux stores it. */
const acl = Buffer.from(
  "02000000 0100060000000000 0200060048000000 0400040000000000 1000060000000000 2000000000000000".replaceAll(
    " ",
    "",
  ),
  "hex",
);

/** The content of the group's volume, as a tar archive. */
export async function dataToBackUp(): Promise<Buffer> {
  const archive = pack();
  const pax = { "SCHILY.xattr.system.posix_acl_access": acl.toString() };
  const file = { name: "rows", uid: 70, gid: 71, mode: 0o660, pax };
  archive.entry(file, "first\n");
  archive.entry({ name: "current", type: "symlink", linkname: "rows" });
  archive.finalize();
  return await buffer(archive);
}
