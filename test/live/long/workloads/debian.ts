import { madeOnce } from "../../support/run/once.ts";
import { provideDebianImage } from "../apps/debianImage.ts";

/** Debian with dash as its shell, without BusyBox or `nc`. */
export const debian = "serf-e2e-debian-servers:1";

/** Only one file makes it: a second image would take the tag from under the other file's stack. */
export async function provideDebian(): Promise<void> {
  await madeOnce("debian-servers", () =>
    provideDebianImage(debian, (root) =>
      root.install("nginx-light", "haproxy", "ruby", "python3-minimal", "procps"),
    ),
  );
}
