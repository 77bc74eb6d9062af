/** Finds the options, exit codes and JSON of a command or of a workflow's helper script. */
import ts from "typescript";
import { alternativesOf, callsIn, nodesIn, type Source } from "./source.ts";

export function describeCommand(source: Source, name: string, path: string): string[] {
  const file = source.file(path);
  const line = declarationOf(source, file);
  const options = optionsOf(source, file);
  const json = printedJson(source, file, options.includes("json"));
  return [
    `command ${name}`,
    ...options.map((option) => `option ${name} --${option}`),
    ...argumentCounts(line).map((count) => `option ${name} takes ${count} arguments`),
    ...exitCodes(file, line).map((code) => `exit-code ${name} ${code}`),
    ...json.flatMap((type) => source.describe(type, `json ${name} `)),
  ];
}

/** The options that every command has, such as `--stack`. */
export function describeCommonOptions(file: ts.SourceFile): string[] {
  return nodesIn(file, ts.isVariableDeclaration)
    .filter(({ name }) => name.getText().startsWith("common"))
    .flatMap((declaration) => nodesIn(declaration, ts.isPropertyAssignment))
    .filter(({ initializer }) => ts.isObjectLiteralExpression(initializer))
    .map(({ name }) => `option * --${name.getText()}`);
}

/** What declares a command's line: its entry in cli/commandLines, or the command's own file. */
function declarationOf({ checker }: Source, file: ts.SourceFile): ts.Node {
  const [line] = callsIn(file, "command")[0]?.arguments ?? [];
  if (line === undefined || !ts.isPropertyAccessExpression(line)) return file;
  return checker.getSymbolAtLocation(line)!.valueDeclaration!;
}

function optionsOf({ checker }: Source, file: ts.SourceFile): string[] {
  // `command` and `program` take the command line first; `setup` calls Node.js's parser itself.
  const [line] = callsIn(file, "command", "program", "parseArgs")[0]?.arguments ?? [];
  const options = line && checker.getTypeAtLocation(line).getProperty("options");
  const declared = options ? checker.getTypeOfSymbol(options).getProperties() : [];
  // In the first two releases, the helper scripts list their options in `needed` and `optional`.
  const listed = ["needed", "optional"].flatMap((property) => stringsOf(file, property));
  return [...declared.map(({ name }) => name), ...listed];
}

/** The numbers of positional arguments that are accepted. Their names are only text in the help. */
function argumentCounts(line: ts.Node): number[] {
  const names = stringsOf(line, "positionals");
  const required = names.filter((name) => !name.startsWith("[")).length;
  return Array.from({ length: names.length - required + 1 }, (_, index) => required + index);
}

/** The value of the first property with this name, which is the command line's. */
function valueOf(node: ts.Node, property: string): ts.Expression | undefined {
  return nodesIn(node, ts.isPropertyAssignment).find(({ name }) => name.getText() === property)
    ?.initializer;
}

function stringsOf(node: ts.Node, property: string): string[] {
  const list = valueOf(node, property);
  return list ? nodesIn(list, ts.isStringLiteral).map(({ text }) => text) : [];
}

/** The code of a failure, and the numbers that the file returns or assigns to `process.exitCode`. */
function exitCodes(file: ts.SourceFile, line: ts.Node): string[] {
  const failure = valueOf(line, "failure")?.getText() ?? "1";
  const assigned = nodesIn(file, ts.isBinaryExpression)
    .filter(({ left }) => left.getText() === "process.exitCode")
    .map(({ right }) => right);
  const codes = [...returnedIn(file), ...assigned]
    .flatMap(alternativesOf)
    .filter(ts.isNumericLiteral);
  return ["0", failure, `${failure} on failure`, ...codes.map(({ text }) => text)];
}

/** The types that a file prints as JSON. If it has `--json` and prints none itself, those that its imports return. */
function printedJson(source: Source, file: ts.SourceFile, hasJsonOption: boolean): ts.Type[] {
  const printed = callsIn(file, "print", "console.log").flatMap((call) => [...call.arguments]);
  const own = stringifiedIn(printed);
  const isDelegated = own.length === 0 && hasJsonOption;
  const values = isDelegated ? stringifiedIn(source.importsOf(file).flatMap(returnedIn)) : own;
  return values
    .flatMap((value) => [value, ...spreadInto(source, value)])
    .map((value) => source.checker.getTypeAtLocation(value));
}

/** What an object literal spreads from variables. Its type lacks the keys of a variable such as `a ? b : {}`. */
function spreadInto({ checker }: Source, value: ts.Expression): ts.Expression[] {
  if (!ts.isObjectLiteralExpression(value)) return [];
  return value.properties
    .filter(ts.isSpreadAssignment)
    .flatMap(({ expression }) => checker.getSymbolAtLocation(expression)?.valueDeclaration ?? [])
    .filter(ts.isVariableDeclaration)
    .flatMap(({ initializer }) => (initializer ? alternativesOf(initializer) : []));
}

function stringifiedIn(expressions: readonly ts.Expression[]): ts.Expression[] {
  return expressions
    .flatMap(alternativesOf)
    .filter(ts.isCallExpression)
    .filter((call) => call.expression.getText() === "JSON.stringify")
    .map((call) => call.arguments[0]!);
}

function returnedIn(file: ts.SourceFile): ts.Expression[] {
  return nodesIn(file, ts.isReturnStatement).flatMap(({ expression }) => expression ?? []);
}
