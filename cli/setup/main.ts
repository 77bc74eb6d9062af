import { printable } from "../../lib/output/printable.ts";

/** Errors that only a bug in the code throws. The messages of all other errors are meant for the user. */
const bugs = [TypeError, ReferenceError, RangeError];

/** Runs a command that returns an exit code. If it throws, exits with `failure` and prints the stack for bugs. */
export async function main(command: () => Promise<number>, failure = 1): Promise<void> {
  for (const stream of [process.stdout, process.stderr]) {
    stream.on("error", (error: NodeJS.ErrnoException) => {
      // The terminal is gone, or a reader such as `head` has closed the pipe. The command still finishes its work.
      if (error.code !== "EIO" && error.code !== "EPIPE") throw error;
    });
  }
  try {
    process.exitCode = await command();
  } catch (error) {
    const isBug = bugs.some((kind) => error instanceof kind) || !(error instanceof Error);
    console.error(isBug ? error : `error: ${printable(messageOf(error))}`);
    process.exitCode = failure;
  }
}

/** An error's message, with advice when the system denied access. */
export function messageOf(error: Error): string {
  const { code, path } = error as NodeJS.ErrnoException;
  if (path === undefined || (code !== "EACCES" && code !== "EPERM")) return error.message;
  return (
    `${error.message}\nThis user is not allowed to do that: the file or its folder belongs to another user, perhaps ` +
    "root. Run the command as that user, or make this user the owner of the project's folder with chown."
  );
}
