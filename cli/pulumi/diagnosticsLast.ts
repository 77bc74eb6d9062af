/** Pulumi prints its counts and duration after the errors, but whoever opens a failed job reads its last lines. */
import { withoutColours } from "../../lib/output/printable.ts";
import { withoutWaits } from "../../lib/output/waits.ts";

export type Write = (text: string) => void;

/** Passes on what `run` writes as it comes, but holds Pulumi's section `Diagnostics` back until it has ended. */
export async function withDiagnosticsLast<Result>(
  run: (write: Write) => Promise<Result>,
  write: Write = (text) => process.stdout.write(text),
): Promise<Result> {
  let diagnostics = "";
  let isInSection = false;
  let isAtLineStart = true;
  const release = () => {
    if (diagnostics !== "") write(`${withoutNoise(diagnostics)}\n`);
    diagnostics = "";
  };
  const add = (text: string) => {
    for (const piece of text.split(/(?<=\n)/)) {
      // What follows a heading is indented.
      const [heading] = (isAtLineStart && /^\S.*/.exec(withoutColours(piece))) || [];
      if (heading !== undefined) isInSection = heading === "Diagnostics:";
      // Those were the preview's.
      if (heading?.startsWith("Updating (")) release();
      isAtLineStart = piece.endsWith("\n");
      if (isInSection) diagnostics += piece;
      else write(piece);
    }
  };
  try {
    return await run(add);
  } finally {
    release();
  }
}

/** How the command plugin begins the error of a helper script. */
const scriptFailure =
  /exit status \d+: running "node (--import=\S+ programs\/|-e .*\/run\b).*\n */g;

/** Pulumi's last error after that of a resource, with the heading if the stack has no other message. */
const closingError = /(\n\n.*pulumi:pulumi:Stack .*)?\n.*error: .*update failed.*$/;

/** Lets the error of a helper script begin with its cause, and end the section. */
function withoutNoise(diagnostics: string): string {
  const text = withoutWaits(diagnostics);
  const causes = text.replaceAll(scriptFailure, "");
  return causes === text ? text : causes.replace(closingError, "");
}
