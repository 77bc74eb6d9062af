/** Recognizes passwords and keys by the name that they have, or by their place in a URL or a command. */
import { type Span, spansOfWords } from "./shellWords.ts";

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

/** A value in quotes, or up to one of these characters. */
const valueUpTo = (ends: string) =>
  `(?:"(?<value>[^"]+)"|'(?<value>[^']+)'|(?<value>[^\\s"'${ends}]+))`;

const patterns = [
  // A URL with a password, which may have any character. After a port, a slash begins the path.
  String.raw`(?:(?<!https?)://[^\s:/]*:|://[^\s:/]*:(?!\d+/))(?<value>\S{1,2000})@`,
  // A URL with a token in place of the user, unless its scheme usually has a user alone.
  String.raw`(?<!ssh|ftp|sql|postgres)://(?<value>[^\s:@/]+)@(?![^\s/]*@)`,
  // The connection strings of Go's MySQL driver.
  String.raw`(?<![\w.-])[\w.-]+:(?!//)(?<value>\S{1,2000})@(?:(?:tcp|unix)\(|/)`,
  // A query parameter, a part of a connection string or an option.
  String.raw`(?<![\w.-])(?=(?<name>[\w.-]+)=${valueUpTo(";&")})`,
  String.raw`(?<![^\s"'])(?=--?(?<name>[\w.-]+) +(?!-)${valueUpTo(";&")})`,
  // JSON, and configuration in Ruby, PHP, INI or YAML.
  String.raw`(?<![\w.-])(?=(?<name>[\w.-]+)(?:["']\]?)? *(?:=>?|:) *(?:"(?<value>[^"\s][^"]*)"|'(?<value>[^'\s][^']*)'))`,
  String.raw`\bdefine\( *["'](?<name>\w+)["'], *${valueUpTo(")")}`,
  String.raw`(?:^|\n)[ \t]*(?<name>[\w.-]+)(?::| +=) +(?<value>[^\s"']+)`,
  // The short options of well-known clients.
  String.raw`\b(?:mysql|mariadb)\S*\s(?:.*\s)?-p${valueUpTo(";&")}`,
  String.raw`\b(?:redis|valkey|keydb)-cli\s(?:.*\s)?-a +${valueUpTo(";&")}`,
  String.raw`\bmongo\S*\s(?:.*\s)?-p +${valueUpTo(";&")}`,
  String.raw`\bcurl\s(?:.*\s)?(?:-u|--user) +["']?[^\s:]*:(?<value>[^\s"']+)`,
  String.raw`\b(?:Bearer|Authorization: Basic) (?<value>[^\s"']+)`,
  String.raw`(?<value>-----BEGIN [A-Z ]*PRIVATE KEY-----[^]*)`,
].map(
  // Before Node.js 23, a name must be unique even among alternatives.
  (source) =>
    new RegExp(
      source.replaceAll("<value>", (_, at: number) => `<value${at}>`),
      "dg",
    ),
);

/** The passwords in a text, recognized by what is around them. */
export function passwordSpans(text: string): Span[] {
  return patterns.flatMap((pattern) =>
    [...text.matchAll(pattern)].flatMap(({ groups, indices }) => {
      const { name, ...values } = groups as Record<string, string | undefined>;
      const [key, value] = Object.entries(values).find(([, text]) => text !== undefined)!;
      const isPath = /^\.?(\/[a-z_.-]+)+(\/[\w.-]*)?$/.test(value!);
      if (name !== undefined && (isPath || !isNamedSecret(name, value!))) return [];
      const [start, end] = indices!.groups![key]!;
      return { start, end };
    }),
  );
}

/** As {@link passwordSpans}, for the words of a command joined by spaces. */
export function passwordSpansInCommand(words: readonly string[]): Span[] {
  const text = words.join(" ");
  const wordSpans = spansOfWords(words);
  return passwordSpans(text).flatMap(({ start, end }) => {
    // A script that reads a variable or a file has no password in it.
    if (/^\$(\w+$|[({])/.test(text.slice(start, end))) return [];
    const word = wordSpans.find((span) => start < span.end)!;
    // No shell splits an argument, so a password that fills it may have spaces and quotes.
    const fillsWord = /^(--?[\w.-]+=|-p)?$/.test(text.slice(word.start, start));
    return { start, end: fillsWord ? word.end : Math.min(end, word.end) };
  });
}
