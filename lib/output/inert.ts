/** Makes untrusted Markdown safe to publish on behalf of the token's owner. */
import { onOneLine } from "./printable.ts";

/** A zero-width space that breaks up Markdown syntax. It is also invisible in code. */
const zeroWidthSpace = "\u200b";

/**
 * Neutralizes HTML, entities, mentions, issue references, links, images, link definitions and code fences. Tables,
 * headings, lists, quotes and emphasis still work. The function is idempotent.
 */
export function inert(text: string): string {
  return stripControls(text)
    .replaceAll(/[<@](?!\u200b)/g, `$&${zeroWidthSpace}`)
    .replaceAll(/&(?=[#a-z])/gi, `$&${zeroWidthSpace}`)
    .replaceAll(/#(?=\d)/g, `$&${zeroWidthSpace}`)
    .replaceAll(/GH-(?=\d)/gi, `$&${zeroWidthSpace}`)
    .replaceAll(/:(?=\/\/)/g, `$&${zeroWidthSpace}`)
    .replaceAll(/www(?=\.)/gi, `$&${zeroWidthSpace}`)
    .replaceAll(/\](?=[([:])/g, `$&${zeroWidthSpace}`)
    .replaceAll(/([`~])(?=\1\1)/g, `$1${zeroWidthSpace}`);
}

/** Like {@link inert}, for a name, value or sentence that must stay on one line. */
export function inertLine(text: string): string {
  return inert(onOneLine(text));
}

/** A fenced code block that the content cannot break out of. */
export function codeBlock(text: string, language: string): string {
  const runs = text.match(/`+/g) ?? [];
  const fence = "`".repeat(Math.max(3, ...runs.map(({ length }) => length + 1)));
  return `${fence}${language}\n${stripControls(text)}\n${fence}`;
}

/** Removes control characters and bidirectional controls, except for tabs and newlines. */
function stripControls(text: string): string {
  return text.replaceAll(/[^\P{Cc}\n\t]|\p{Bidi_Control}/gu, "");
}
