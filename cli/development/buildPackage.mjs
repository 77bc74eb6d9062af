// Compiles the package's public modules into `dist`. npm runs this script before packing, and after cloning the
// repository for an install from git.
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const compiler = join("node_modules", "typescript-native", "bin", "tsc");
// `npm ci --omit=dev` also runs this script, but installs no compiler.
if (existsSync(compiler)) {
  rmSync("dist", { recursive: true, force: true });
  // The workflows leave the types out, which need every dependency; see github/buildFromGit.mjs.
  if (!process.argv.includes("--no-types")) writeTypes();
  // Comments are a sixth of the package. The types keep theirs, which are the documentation of the arguments.
  compile("--noCheck", "--types", "", "--declaration", "false", "--removeComments");
  for (const file of ["PulumiPolicy.yaml", "package.json", "config/default.json"]) {
    cpSync(join("policy", file), join("dist", "policy", file));
  }
}

/** @param {readonly string[]} options */
function compile(...options) {
  execFileSync(process.execPath, [compiler, "--project", "tsconfig.package.json", ...options], {
    stdio: "inherit",
  });
}

/** The types go into a CommonJS folder: a CommonJS program with `module: node16` cannot import ES modules. */
function writeTypes() {
  compile("--emitDeclarationOnly");
  mkdirSync(join("dist", "types"));
  writeFileSync(join("dist", "types", "package.json"), '{ "type": "commonjs" }\n');
  for (const name of ["serfCluster", "serfClusterArgs"]) {
    const text = readFileSync(join("dist", "components", "package", `${name}.d.ts`), "utf8");
    // The compiler does not rewrite imports in declaration files, and older compilers reject `.ts` imports.
    const types = text.replace(/(from "\.[^"]*)\.ts"/g, '$1.js"');
    writeFileSync(join("dist", "types", `${name}.d.ts`), types);
  }
}
