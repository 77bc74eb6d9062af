/** Pulumi prints its counts and duration after the errors, but whoever opens a failed job reads its last lines. */
import { withoutColours } from "../../lib/output/printable.ts";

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
    if (diagnostics !== "") write(`${diagnostics.trimEnd()}\n`);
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
