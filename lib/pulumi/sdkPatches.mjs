// The patches to Pulumi's SDK, except `interceptRegistrations` in components/runtime/pulumiInternals.ts. They apply only in this
// project's own program and policy pack, never in a program that uses `SerfCluster`.
// A patch does nothing if its target no longer exists. test/bench/README.md has the savings.
// A default import, because an old Node.js would fail on a named import before nodeVersion.mjs can explain why.
import module from "node:module";
import { fileURLToPath } from "node:url";

/** @type {Map<string, (path: string) => string>} by specifier, the generator of a stub's source from the real path. */
const stubs = new Map([
  // Translates stack traces with source maps, and the SDK captures a stack trace for each promise. Node.js runs this
  // program's source directly, so there is nothing to translate.
  ["source-map-support/register", () => ""],
  // Attaches an inspector to the process, which costs a message for each loaded script. The hooks only locate functions
  // that cannot be serialized for a provider, and the SDK loads them anyway when it serializes a function.
  ["../../runtime/closure/v8Hooks", () => "exports.isInitializedAsync = () => Promise.resolve();"],
  // Few programs need a compiler or the Automation API. They are loaded when one of their properties is first read.
  ["typescript", lazyModule],
  ["./automation", lazyModule],
]);

/** Makes the SDK load less. It must run before the SDK is loaded. */
export function stubUnusedModules() {
  stubImportsOfSdk((specifier) => stubs.get(specifier));
}

/** Makes the SDK, which alone imports `index.ts` by its URL, import `components/package/entry.ts` instead. */
export function allowNamedExports() {
  const index = new URL("../../index.ts", import.meta.url).href;
  const entry = new URL("components/package/entry.ts", index).href;
  module.registerHooks({
    resolve: (specifier, context, next) => next(specifier === index ? entry : specifier, context),
  });
}

/** The SDK loads a TypeScript compiler for every policy pack, although Node.js runs ours as it is. */
export function stubCompiler() {
  const source = () => "exports.version = null; exports.register = () => {};";
  stubImportsOfSdk(
    (specifier) => (/(^|\/)(typescript|ts-node)(@[\d.]+)?$/.test(specifier) ? source : undefined),
    false,
  );
}

/**
 * @param {(specifier: string) => ((path: string) => string) | undefined} stubFor
 * @param {boolean} needsPath whether the stub loads the real module later. Otherwise it need not be installed.
 */
function stubImportsOfSdk(stubFor, needsPath = true) {
  /** @type {Map<string, string>} by URL. */
  const sources = new Map();
  module.registerHooks({
    resolve(specifier, context, next) {
      const isSdk = context.parentURL?.includes("/node_modules/@pulumi/pulumi/") ?? false;
      const stub = isSdk ? stubFor(specifier) : undefined;
      if (stub === undefined) return next(specifier, context);
      const url = new URL(`stub/${needsPath ? specifier : "compiler"}.cjs`, import.meta.url).href;
      sources.set(url, stub(needsPath ? fileURLToPath(next(specifier, context).url) : ""));
      return { url, format: "commonjs", shortCircuit: true };
    },
    load(url, context, next) {
      const source = sources.get(url);
      if (source === undefined) return next(url, context);
      return { format: "commonjs", source, shortCircuit: true };
    },
  });
}

/** @param {string} path */
function lazyModule(path) {
  // Claims to be an ES module; otherwise the importer would read its properties at once.
  const get = `(_, key) => key === "__esModule" || require(${JSON.stringify(path)})[key]`;
  return `module.exports = new Proxy({}, { get: ${get} });`;
}

/**
 * Keeps the loaded SDK from logging secrets, and from collecting unused stack traces.
 *
 * @param {{ readonly log: object, readonly Resource: object }} sdk
 * @returns {boolean} whether its debug messages are suppressed.
 */
export function patchLoadedSdk({ log, Resource }) {
  skipPromiseStacks();
  skipResourceStacks(Resource);
  // Debug messages contain the outputs of resources, with secrets in plain text. Pulumi prints them with `--debug`, and
  // with `--logtostderr` from `--verbose=3` on.
  // Source: "RPC finished" in https://github.com/pulumi/pulumi/blob/v3.259.0/sdk/nodejs/runtime/resource.ts
  return replaceFunction(log, "debug", () => () => Promise.resolve());
}

/**
 * The state would hold a stack trace of each resource's declaration, with local paths. Pulumi writes the state after
 * each resource, so a 10% smaller state also speeds up `up`.
 *
 * @param {object} Resource the SDK's class.
 */
export function skipResourceStacks(Resource) {
  replaceFunction(internalModule("runtime/stackTrace"), "getStackTrace", () => () => []);
  // Where the SDK collects them up to 3.276.
  replaceFunction(Resource, "callsites", () => () => []);
}

/**
 * The SDK captures a stack trace for each of its promises, about 30 per resource, which takes longer than the rest of
 * the program. It prints them only when debugging promise leaks, so they are captured only then.
 */
export function skipPromiseStacks() {
  if (process.env["PULUMI_DEBUG_PROMISE_LEAKS"]) return;
  replaceFunction(
    internalModule("runtime/debuggable"),
    "debuggablePromise",
    (original) =>
      (...args) => {
        const { stackTraceLimit } = Error;
        Error.stackTraceLimit = 0;
        try {
          return original(...args);
        } finally {
          Error.stackTraceLimit = stackTraceLimit;
        }
      },
  );
}

/**
 * @param {string} path
 * @returns {object} empty if the SDK has no such module.
 */
function internalModule(path) {
  try {
    /** @type {unknown} */
    const exports = module.createRequire(import.meta.url)(`@pulumi/pulumi/${path}`);
    return /** @type {object} */ (exports);
  } catch {
    return {};
  }
}

/** @typedef {(...args: unknown[]) => unknown} AnyFunction */

/**
 * Does nothing if the object has no such function, or if the property is read-only.
 *
 * @param {object} owner
 * @param {string} name
 * @param {(original: AnyFunction) => AnyFunction} patch
 * @returns {boolean} whether the function is patched.
 */
function replaceFunction(owner, name, patch) {
  /** @type {unknown} */
  const original = Reflect.get(owner, name);
  if (typeof original !== "function") return false;
  return Reflect.set(owner, name, patch(/** @type {AnyFunction} */ (original)));
}
