/**
 * Docker Compose's interpolation: https://docs.docker.com/reference/compose-file/interpolation/. The package
 * dotenv-expand lacks `$$`, and turns an unknown name into an empty string without saying so.
 */

/** `$$`, `$NAME`, `${NAME}`, the start of `${NAME:-…}` and its like, a `${` that begins none of them, or a `}`. */
const tokens = /\$\$|\$([a-zA-Z_]\w*)|\$\{([a-zA-Z_]\w*)(\}|:?[-+?])|\$\{|\}/g;

/** A reference whose closing brace is still to come. */
interface OpenReference {
  readonly before: string;
  readonly value: string;
  readonly operator: string;
}

/**
 * Undefined if a reference is malformed, or names a variable without a value. That includes `${NAME:-default}`, for which
 * Compose would first ask the shell.
 */
export function expand(
  template: string,
  valueOf: (name: string) => string | undefined,
): string | undefined {
  const open: OpenReference[] = [];
  let [text, position] = ["", 0];
  for (const { 0: token, 1: bare, 2: braced, 3: operator = "}", index } of template.matchAll(
    tokens,
  )) {
    text += template.slice(position, index);
    position = index + token.length;
    if (token === "$$") {
      text += "$";
    } else if (token === "}") {
      const closed = open.length === 0 ? `${text}}` : close(open.pop()!, text);
      if (closed === undefined) return undefined;
      text = closed;
    } else {
      const value = token === "${" ? undefined : valueOf(bare ?? braced!);
      if (value === undefined) return undefined;
      if (operator !== "}") open.push({ before: text, value, operator });
      text = operator === "}" ? text + value : "";
    }
  }
  return open.length === 0 ? text + template.slice(position) : undefined;
}

function close({ before, value, operator }: OpenReference, argument: string): string | undefined {
  const isSet = value !== "" || !operator.startsWith(":");
  if (operator.endsWith("+")) return isSet ? before + argument : before;
  if (isSet) return before + value;
  return operator.endsWith("-") ? before + argument : undefined;
}
