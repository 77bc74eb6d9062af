// Compiles what other programs import from this package into `dist`. npm runs it before it packs the package, and after
// it has cloned the repository for somebody who installs it from there.
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const compiler = join("node_modules", "typescript-native", "bin", "tsc");
// `npm ci --omit=dev` runs it as well.
if (existsSync(compiler)) {
  rmSync("dist", { recursive: true, force: true });
  /** @param {readonly string[]} options */
  const compile = (...options) =>
    execFileSync(process.execPath, [compiler, "--project", "tsconfig.package.json", ...options], {
      stdio: "inherit",
    });
  compile("--emitDeclarationOnly");
  // Comments are a sixth of the package. The types keep theirs, which are the documentation of the arguments.
  compile("--noCheck", "--declaration", "false", "--removeComments");
  // In a folder that is not of ES modules: a CommonJS program with `module: node16` may import nothing else.
  mkdirSync(join("dist", "types"));
  writeFileSync(join("dist", "types", "package.json"), '{ "type": "commonjs" }\n');
  for (const name of ["serfCluster", "serfClusterArgs"]) {
    const text = readFileSync(join("dist", "components", "package", `${name}.d.ts`), "utf8");
    // The compiler rewrites the imports of files with code only, and older ones refuse such an import.
    const types = text.replace(/(from "\.[^"]*)\.ts"/g, '$1.js"');
    writeFileSync(join("dist", "types", `${name}.d.ts`), types);
  }
}
