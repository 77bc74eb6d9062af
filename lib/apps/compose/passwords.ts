/** Recognizes passwords and keys by their place in a URL or a command. */
import { isNamedSecret } from "../../settings/program/secretNames.ts";
import { type Span, spansOfWords } from "./shellWords.ts";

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
