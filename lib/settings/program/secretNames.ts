/** Recognizes passwords and keys by their names. */

const secretWord =
  /^(pw|salt|pepper|webhook|masterauth|(api|access|private|master|app|auth|license|encryption|signing)?keys?)$|(?<!by|com)pass$|passw(or)?d|passphrase|pwd|requirepass|secret|token(?!i[sz])|credential/;

/** The ends of names whose words mean no secret on their own. */
const secretEnd = /\b((redis|valkey) ?(cli)? auth|(erlang|release|node) cookie)$/;

/** A user and a password in one value, as in `admin:x` or `neo4j/x`. Other values of `AUTH` are methods or URLs. */
const login = /^[\w.@-]+[:/](?!\/)\S/;

/** The last words of names that only describe a secret, or say where it is. */
const descriptiveEnd =
  /^(file|path|dir|length|size|ttl|enabled?|required|method|type|algorithm|alg|name|header|prefix|policy|encryption)$/;

/** With a number as their value, names with these words are limits. */
const limitWord =
  /^(expir\w*|ttl|lifetime|validity|timeout|age|max|min|limit|rounds|seconds?|minutes?|hours?|days?|size|bits)$/;

function wordsOf(name: string): string[] {
  return name
    .replaceAll(/([a-z])([A-Z])/g, "$1_$2")
    .toLowerCase()
    .split(/[^a-z]+/)
    .filter(Boolean);
}

/** Whether the name of a variable, an option or a parameter says that this value is a secret. */
export function isNamedSecret(name: string, value: string): boolean {
  const words = wordsOf(name);
  const has = (pattern: RegExp) => words.some((word) => pattern.test(word));
  const isHarmless =
    /^(|true|false|yes|no|[01]|\/run\/secrets\/.*)$/i.test(value) ||
    descriptiveEnd.test(words.at(-1) ?? "") ||
    // Vault's SECRET_ID is a password, unlike an ACCESS_KEY_ID.
    (words.at(-1) === "id" && !has(/secret/)) ||
    (has(limitWord) && /^\d{1,8} ?[a-z]{0,7}$/i.test(value)) ||
    (has(/^(public|publishable)$/) && has(/^key$/) && !has(/secret|private/));
  const isLogin = words.at(-1) === "auth" && login.test(value);
  return (has(secretWord) || secretEnd.test(words.join(" ")) || isLogin) && !isHarmless;
}
