// cli/setup/run.mjs imports this before any package is installed.

/**
 * Why the project does not run on an operating system; undefined if it does. The helper scripts need a POSIX shell, and
 * Pulumi has releases for no other Unix.
 *
 * @param {NodeJS.Platform} [platform]
 */
export function platformError(platform = process.platform) {
  if (platform === "linux" || platform === "darwin") return undefined;
  const supported = "serf-cluster needs Linux, macOS, or Windows with WSL2";
  return platform === "win32"
    ? `${supported}, but this is Node.js for Windows; install Node.js inside WSL2, and run the command there.`
    : `${supported}, but this is ${platform}.`;
}
