import { provideDebianImage } from "../apps/debianImage.ts";

/** Debian with dash as its shell, without BusyBox or `nc`. */
export const debian = "serf-e2e-debian-servers:1";

export function provideDebian(): Promise<void> {
  return provideDebianImage(debian, (root) =>
    root.install("nginx-light", "haproxy", "ruby", "python3-minimal", "procps"),
  );
}
