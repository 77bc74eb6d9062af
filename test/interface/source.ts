/** Reads a checkout's syntax and types with the TypeScript compiler. */
import { join } from "node:path";
import ts from "typescript";

const { Any, Never, NonPrimitive, Null, Undefined, Unknown } = ts.TypeFlags;

/** Types that say nothing about a value. */
const uninformative = Any | Never | NonPrimitive | Null | Undefined | Unknown;

const options: ts.CompilerOptions = {
  module: ts.ModuleKind.NodeNext,
  lib: ["lib.esnext.d.ts"],
  types: ["node"],
  strict: true,
  allowJs: true,
};

/** The packages' declarations are most of what the compiler reads, and are the same for every checkout. */
const parsedDeclarations = new Map<string, ts.SourceFile | undefined>();

function createHost(): ts.CompilerHost {
  const host = ts.createCompilerHost(options);
  return {
    ...host,
    jsDocParsingMode: ts.JSDocParsingMode.ParseForTypeInfo,
    getSourceFile: (path, ...rest) => {
      if (!path.endsWith(".d.ts")) return host.getSourceFile(path, ...rest);
      const file = parsedDeclarations.get(path) ?? host.getSourceFile(path, ...rest);
      parsedDeclarations.set(path, file);
      return file;
    },
  };
}

export class Source {
  readonly checker: ts.TypeChecker;
  readonly #root: string;
  readonly #program: ts.Program;

  /** @param files relative to `root`. What they import is loaded too. */
  constructor(root: string, files: readonly string[]) {
    this.#root = root;
    const paths = files.map((file) => join(root, file));
    this.#program = ts.createProgram(paths, options, createHost());
    this.checker = this.#program.getTypeChecker();
  }

  file(path: string): ts.SourceFile {
    return this.#program.getSourceFile(join(this.#root, path))!;
  }

  /** The checkout's own files that a file imports. */
  importsOf(file: ts.SourceFile): ts.SourceFile[] {
    return nodesIn(file, ts.isImportDeclaration)
      .flatMap(({ moduleSpecifier }) => this.checker.getSymbolAtLocation(moduleSpecifier) ?? [])
      .flatMap(({ declarations = [] }) => declarations.filter(ts.isSourceFile))
      .filter(({ isDeclarationFile }) => !isDeclarationFile);
  }

  exportsOf(path: string): Map<string, ts.Symbol> {
    const symbols = this.checker.getExportsOfModule(
      this.checker.getSymbolAtLocation(this.file(path))!,
    );
    return new Map(symbols.map((symbol) => [symbol.name, symbol]));
  }

  /**
   * Describes every value that a type can hold, as in `[].tags.*: string` and `.join: string "dns"`. Outputs and
   * promises count as their values.
   *
   * @param outer the types that contain this one, which ends the recursion in recursive types.
   */
  describe(type: ts.Type, path: string, outer: readonly ts.Type[] = []): string[] {
    const { checker } = this;
    const within = (inner: ts.Type, step = "") =>
      this.describe(inner, path + step, [...outer, type]);
    if (outer.includes(type) || type.flags & uninformative) return [];
    if (type.isUnion()) return type.types.flatMap((member) => within(member));
    const wrapped = this.#valueIn(type);
    if (wrapped !== undefined) return within(wrapped);
    if (type.isStringLiteral()) return [`${path}: string`, `${path}: string "${type.value}"`];
    if (!(type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection))) {
      return [`${path}: ${checker.typeToString(checker.getBaseTypeOfLiteralType(type))}`];
    }
    if (checker.isArrayLikeType(type)) return within(type.getNumberIndexType()!, "[]");
    const values = type.getStringIndexType();
    const properties = type
      .getProperties()
      .filter((symbol) => !isFromPackage(symbol) && !symbol.name.startsWith("#"));
    return [
      ...(values === undefined ? [] : within(values, ".*")),
      ...properties.flatMap((symbol) => within(checker.getTypeOfSymbol(symbol), `.${symbol.name}`)),
    ];
  }

  /** The value of a promise or of a Pulumi output; undefined for any other type. */
  #valueIn(type: ts.Type): ts.Type | undefined {
    const wrapper = (type.isIntersection() ? type.types : [type]).find((part) =>
      ["Promise", "OutputInstance"].includes(part.getSymbol()?.name ?? ""),
    );
    return wrapper && this.checker.getTypeArguments(wrapper as ts.TypeReference)[0];
  }
}

/** Such as the members that `SerfCluster` inherits. */
function isFromPackage({ declarations = [] }: ts.Symbol): boolean {
  return declarations.some((node) => node.getSourceFile().isDeclarationFile);
}

/** The nodes of one kind, at any depth. */
export function nodesIn<T extends ts.Node>(root: ts.Node, is: (node: ts.Node) => node is T): T[] {
  const nodes: T[] = is(root) ? [root] : [];
  root.forEachChild((child) => void nodes.push(...nodesIn(child, is)));
  return nodes;
}

/** The calls of functions with these names, such as `JSON.stringify`. */
export function callsIn(root: ts.Node, ...names: readonly string[]): ts.CallExpression[] {
  return nodesIn(root, ts.isCallExpression).filter((call) =>
    names.includes(call.expression.getText()),
  );
}

/** The expressions that an expression chooses between, with `? :` or `??`. */
export function alternativesOf(expression: ts.Expression): ts.Expression[] {
  if (ts.isConditionalExpression(expression)) {
    return [expression.whenTrue, expression.whenFalse].flatMap(alternativesOf);
  }
  const isFallback =
    ts.isBinaryExpression(expression) && expression.operatorToken.getText() === "??";
  return isFallback ? [expression.left, expression.right].flatMap(alternativesOf) : [expression];
}
