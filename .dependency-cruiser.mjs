/**
 * Which folder may import which: `package → index → components → lib`, `programs → lib`, `cli → setup, lib`,
 * `github → lib`, `policy → lib`.
 * Import cycles between files or folders are forbidden. docs/contributing.md has an overview.
 */
const folders = "^(components|package|programs|lib|cli|setup|bench|github|policy)/";

/**
 * A rule that files in one folder may import only files in the allowed folders.
 *
 * @param {string} from
 * @param {readonly string[]} allowed
 */
const only = (from, allowed) => ({
  name: `${from} imports ${allowed.join(", ")} only`,
  severity: "error",
  from: { path: `^${from}/` },
  to: {
    path: "^[^/]+\\.ts$|^(components|package|programs|lib|cli|setup|bench|github|policy|test)/",
    pathNot: `^(${allowed.join("|")})(/|$)`,
  },
});

export default {
  forbidden: [
    {
      name: "no import cycles between files",
      severity: "error",
      from: { path: folders },
      to: { circular: true },
    },
    {
      name: "no import cycles between folders",
      scope: "folder",
      severity: "error",
      from: {},
      to: { circular: true },
    },
    only("components", ["components", "lib"]),
    only("package", ["package", "index\\.ts", "components", "lib"]),
    only("programs", ["lib"]),
    only("lib", ["lib"]),
    only("cli", ["cli", "lib", "setup"]),
    only("setup", ["setup", "lib/docker", "lib/host"]),
    only("bench", ["bench", "lib", "setup"]),
    only("github", ["github", "lib"]),
    // Policies state what must hold by themselves, so they do not know how the program describes it.
    only("policy", ["policy", "lib/cluster", "lib/host", "lib/cluster/neighbourTable"]),
    {
      name: "index.ts imports components, lib only",
      severity: "error",
      from: { path: "^index\\.ts$" },
      to: { path: "^(package|programs|cli|setup|bench|github|policy|test)/" },
    },
  ],
  options: {
    tsPreCompilationDeps: true,
    tsConfig: { fileName: "tsconfig.json" },
    doNotFollow: { path: "^(node_modules|test)/" },
    exclude: { path: "^(node_modules|\\.serf)/" },
  },
};
