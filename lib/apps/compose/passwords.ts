/** Recognizes the passwords in a Compose project, and collects them as the stack's secrets. */
import type { ComposeService } from "./model.ts";

const secretName =
  /pass(word|wd|phrase)?(?![a-z])|password|pwd|secret|token|credential|salt|pepper|(?<![a-z])(api|access|private)?keys?(_base)?$/i;

/** The names of variables that only describe a secret, or say where it is. */
const descriptiveName = /_(file|path|dir|length|ttl|enabled|method|type)$|allow_empty|random_root/i;

/** The password in a URL, or in a connection string. */
const embedded = [/:\/\/[^/\s:@]*:([^/\s]+)@/g, /(?:password|pwd)=([^;&\s"']+)/gi];

/** The password in an option of a command. */
const inOption = /(?:^|\s)--?[\w.-]*(?:pass|password|secret|token)[= ]["']?([^\s"'$-][^\s"']*)/gi;

/** The same for MySQL's clients, which take it without a separator. */
const inMysqlOption = /\b(?:mysql|mariadb)\S*\s(?:.*\s)?-p["']?([^\s"'$][^\s"']*)/g;

/** A shorter password may be a word that other values contain by chance. */
const distinctLength = 8;

function isSecretVariable(name: string, value: string): boolean {
  const isHarmless = /^(|true|false|yes|no|[01]|\/run\/secrets\/.*)$/i.test(value);
  return secretName.test(name) && !descriptiveName.test(name) && !isHarmless;
}

function matchesIn(text: string, patterns: readonly RegExp[]): string[] {
  return patterns
    .flatMap((pattern) => [...text.matchAll(pattern)].map(([, password]) => password!))
    .filter((password) => !/^[$/]/.test(password));
}

export class Secrets {
  /** The values by their names in the setting `secrets`. */
  readonly values = new Map<string, string>();
  /** The passwords that are recognized wherever they occur. */
  readonly #known: readonly string[];

  constructor(services: Readonly<Record<string, ComposeService>>) {
    const variables = Object.values(services).flatMap(({ environment = {} }) =>
      Object.entries(environment),
    );
    const passwords = variables.flatMap(([name, value]) =>
      value !== null && isSecretVariable(name, value) ? value : matchesIn(value ?? "", embedded),
    );
    // Example files often use the name of a service or an image as the password.
    const names = Object.entries(services)
      .map(([name, { image = "" }]) => `${name} ${image}`)
      .join(" ");
    this.#known = passwords.filter(
      (password) => password.length >= distinctLength && !names.includes(password),
    );
  }

  /** Whether a variable or a build argument is a secret, or contains one. */
  isSecret(name: string, value: string): boolean {
    return isSecretVariable(name, value) || this.passwordsIn(value).length > 0;
  }

  /** The passwords in a value or a command line, the longest first. */
  passwordsIn(text: string): string[] {
    const found = [
      ...this.#known.filter((password) => text.includes(password)),
      ...matchesIn(text, [...embedded, inOption, inMysqlOption]),
    ];
    return [...new Set(found)].sort((a, b) => b.length - a.length);
  }

  /** Returns the name of the secret with this value. Equal values share a secret, so that they change together. */
  add(wantedName: string, value: string): string {
    const [existing] = [...this.values].find(([, other]) => other === value) ?? [];
    if (existing !== undefined) return existing;
    const base = wantedName.toLowerCase().replaceAll(/[^\w-]/g, "_");
    let name = base;
    for (let count = 2; this.values.has(name); count++) name = `${base}_${count}`;
    this.values.set(name, value);
    return name;
  }
}
