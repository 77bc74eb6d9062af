import { run } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { FreshRoot } from "../machine/freshRoot.ts";

/**
 * Makes an image from Debian's packages, unless the engine has it. The image stays there, since it takes minutes to make.
 *
 * @param install adds the packages to a new root file system.
 */
export async function provideDebianImage(
  image: string,
  install: (root: FreshRoot) => Promise<void>,
): Promise<void> {
  if ((await docker(["image", "ls", "--quiet", image])) !== "") return;
  const root = await FreshRoot.make();
  try {
    // The packages must not start their servers on this machine.
    await root.sh(
      "printf '#!/bin/sh\\nexit 101\\n' > /usr/sbin/policy-rc.d; chmod +x /usr/sbin/policy-rc.d",
    );
    await install(root);
    await root.sh("rm -rf /var/cache/apt/* /var/lib/apt/lists/*");
    const pack = 'tar -C "$1" -c . | docker import - "$2"';
    await run("sh", ["-c", pack, "sh", root.dir, image], { timeout: 280_000 });
  } finally {
    root.remove();
  }
}
