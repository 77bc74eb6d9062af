/** Converts what a service runs: its program, the one-shot services before it, and its health check. */
import { isDeepStrictEqual } from "node:util";
import { noCheck } from "../../settings/program/commands.ts";
import { restoreEnvCommand, shell } from "../entrypoint.ts";
import { type Conversion, isStorable, type Service, type WrittenApp } from "./conversion.ts";
import { pullAdvice, runsDefaultProgram } from "./images.ts";
import { type ComposeHealthCheck, seconds } from "./model.ts";
import { commandLine } from "./shellWords.ts";
import type { Variables } from "./variables.ts";

type Words = readonly string[];

/** The timeout of a `checkCommand` in seconds; see `components/apps/healthCheckArgs.ts`. */
const checkTimeout = 10;

/** What a container runs. A part is undefined if it is the image's, and that is unknown. */
interface Program {
  readonly entrypoint: Words | undefined;
  readonly command: Words | undefined;
}

export function programOf({ compose, image }: Service): Program {
  const command = compose.command?.length ? compose.command : undefined;
  if (!compose.entrypoint)
    return { entrypoint: image.entrypoint, command: command ?? image.command };
  // An entrypoint, even an empty one, also removes the image's command.
  const isEmpty = compose.entrypoint.every((word) => word === "");
  return { entrypoint: isEmpty ? [] : compose.entrypoint, command: command ?? [] };
}

function wordsOf({ entrypoint = [], command = [] }: Program): Words {
  return [...entrypoint, ...command];
}

/** Turns commands into shell scripts that read their private values from variables. */
class Scripts {
  readonly #secrets: Conversion["secrets"];
  readonly #group: string;
  readonly #variables: Map<string, string>;
  /** Sets the variables again that the shell drops, such as `discovery.type`. */
  readonly #restore: Words;

  constructor({ secrets }: Conversion, { group }: Service, variables: Variables) {
    this.#secrets = secrets;
    this.#group = group;
    this.#variables = variables.secretEnvironment;
    this.#restore = restoreEnvCommand(variables.unencrypted);
  }

  /** Whether a stack's file cannot have a command as it is. */
  isNeededFor(words: Words): boolean {
    return this.#secrets.spansIn(words).length > 0 || !words.every(isStorable);
  }

  /** Runs the commands in order, up to the first that fails. */
  of(commands: readonly Words[]): string {
    const restored = commands.map((words) => [...this.#restore, ...words]);
    const lines = restored.map((words) =>
      commandLine(words, this.#secrets.spansIn(words), (value) => this.#variableFor(value)),
    );
    return [...lines.slice(0, -1), `exec ${lines.at(-1)!}`].join(" && ");
  }

  /** One command for these, with a shell only if they need one. */
  combine(commands: readonly Words[]): Words | undefined {
    const isPlain = commands.length <= 1 && !commands.some((words) => this.isNeededFor(words));
    return isPlain ? commands[0] : [shell, "-c", this.of(commands)];
  }

  #variableFor(password: string): string {
    const secrets = this.#secrets;
    const same = [...this.#variables].find(([, secret]) => secrets.values.get(secret) === password);
    if (same !== undefined) return same[0];
    const secret = secrets.add(secrets.originOf(password) ?? `${this.#group}_password`, password);
    const variable = `SECRET_${secret.toUpperCase().replaceAll(/\W/g, "_")}`;
    this.#variables.set(variable, secret);
    return variable;
  }
}

/** @param steps the one-shot services that become the service's release command, in order. */
export function convertCommands(
  conversion: Conversion,
  service: Service,
  steps: readonly Service[],
  variables: Variables,
): WrittenApp {
  const scripts = new Scripts(conversion, service, variables);
  return {
    ...convertPrograms(service, steps.map(programOf), scripts),
    checkCommand: convertCheck(service, scripts),
  };
}

/** `command` and `release` are both passed to one entrypoint, which a shell in between must not change. */
function convertPrograms(
  service: Service,
  steps: readonly Program[],
  scripts: Scripts,
): WrittenApp {
  const { compose, note, requireDecision } = service;
  const own = programOf(service);
  const writtenCommand = compose.command?.length ? compose.command : undefined;
  // The stack cannot have an empty entrypoint.
  const isEmptied = Boolean(compose.entrypoint) && own.entrypoint!.length === 0;
  const needsScript = scripts.isNeededFor([
    ...(compose.entrypoint ?? []),
    ...(writtenCommand ?? []),
  ]);
  const stepsFit =
    steps.length === 0 ||
    (!isEmptied &&
      steps.length === 1 &&
      isDeepStrictEqual(steps[0]!.entrypoint, own.entrypoint) &&
      Boolean(steps[0]!.command?.length) &&
      !scripts.isNeededFor(wordsOf(steps[0]!)));
  if (!needsScript && stepsFit) {
    return isEmptied
      ? { entrypoint: writtenCommand }
      : {
          entrypoint: compose.entrypoint ?? undefined,
          command: writtenCommand,
          release: steps[0]?.command,
        };
  }
  const reason = needsScript
    ? `now runs through ${shell}, which reads private values from secrets and keeps leading white space.`
    : `the release command runs through ${shell}.`;
  const isKnown = [own, ...steps].every(({ entrypoint, command }) => entrypoint && command);
  if (compose.entrypoint || (isKnown && own.entrypoint!.length > 0)) {
    const copy = compose.entrypoint
      ? ""
      : " The stack's file now has a copy of the image's entrypoint.";
    if (isKnown) note(`command: ${reason}${copy}`);
    else requireDecision(`command: ${reason} It lacks the image's entrypoint. ${pullAdvice}.`);
    return {
      entrypoint: [shell, "-c"],
      command: [scripts.of([wordsOf(own)])],
      release: steps.length > 0 ? [scripts.of(steps.map(wordsOf))] : undefined,
    };
  }
  if (own.entrypoint?.length !== 0) {
    requireDecision(
      `command: ${reason} That works only if the image's entrypoint executes its arguments. ${pullAdvice}.`,
    );
  } else if (needsScript) {
    note(`command: ${reason}`);
  }
  return {
    command: writtenCommand && scripts.combine([writtenCommand]),
    release: scripts.combine(steps.map(wordsOf)),
  };
}

function convertCheck(service: Service, scripts: Scripts): string | Words | undefined {
  const { compose, image, note } = service;
  const { healthcheck = {} } = compose;
  const check = checkOf(healthcheck);
  if (check === undefined) {
    const isWorker =
      !runsDefaultProgram(compose) && (compose.ports ?? compose.expose) === undefined;
    if (!isWorker || image.hasHealthCheck !== true) return undefined;
    note("healthcheck: of the image is turned off: it is meant for the image's own command.");
    return noCheck;
  }
  if (check[0] === noCheck) return noCheck;
  const { timeout } = healthcheck;
  if (timeout !== undefined && seconds(timeout) !== checkTimeout) {
    note(
      `healthcheck: timeout is ${checkTimeout} s instead of ${seconds(timeout)} s. A check that takes longer fails the release.`,
    );
  }
  const command = scripts.combine([check])!;
  const [program, flag, script, ...rest] = command;
  return program === shell && flag === "-c" && script !== undefined && rest.length === 0
    ? script
    : command;
}

/** Whether the service or its image has a health check that is turned on. */
export function hasHealthCheck({ compose, image }: Service): boolean {
  const check = checkOf(compose.healthcheck ?? {});
  return check === undefined ? image.hasHealthCheck === true : check[0] !== noCheck;
}

function checkOf({ test: [kind, ...words] = [], disable }: ComposeHealthCheck): Words | undefined {
  if (disable === true || kind === "NONE") return [noCheck];
  if (kind === undefined) return undefined;
  return kind === "CMD-SHELL" ? [shell, "-c", words.join(" ")] : words;
}
