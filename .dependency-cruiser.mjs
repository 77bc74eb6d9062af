/**
 * Which folder may import which: `index.ts → components → lib`, `programs → lib`, `cli → lib`, `github → lib`, `policy → lib`.
 * The cluster does not import the apps. Import cycles between files or folders are forbidden.
 */
const folders = "^(components|programs|lib|cli|test/bench|github|policy)/";

/** What knows nothing about clusters. */
const plumbing = ["lib/host", "lib/output", "lib/pulumi", "lib/system"];

/** The apps, the balancer and the jobs, with their settings. */
const layer = "^(components|lib|lib/settings)/apps/";

/** Where the cluster and the layer are wired together, beside `index.ts`, the commands and the helper scripts. */
const wiring =
  "^(components/package/|lib/review/|lib/settings/(table|types|settings|rules|orderRules|topologyRules|readGroups|arguments|localSources)\\.ts$)";

/**
 * A rule that files in one folder may import only files in the allowed folders.
 *
 * @param {string} from
 * @param {readonly string[]} allowed
 * @param {string} [except] a subfolder with a rule of its own.
 */
const only = (from, allowed, except) => ({
  name: `${from} imports ${allowed.join(", ")} only`,
  severity: "error",
  from: { path: `^${from}/`, ...(except && { pathNot: `^${from}/${except}/` }) },
  to: {
    path: "^[^/]+\\.ts$|^(components|programs|lib|cli|github|policy|test)/",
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
    {
      name: "the cluster does not import the apps",
      severity: "error",
      from: { path: "^(components|lib)/", pathNot: [layer, wiring] },
      to: { path: layer },
    },
    only("components", ["components", "lib"], "package"),
    only("components/package", ["index\\.ts", "components", "lib"]),
    only("programs", ["lib"]),
    only("lib", ["lib"]),
    only("cli", ["cli", "lib"]),
    only("cli/setup", ["cli/setup", "lib/docker", ...plumbing]),
    only("test/bench", [
      "test/bench",
      "test/support",
      "test/live/support/hosts",
      "lib",
      "cli/setup",
    ]),
    only("github", ["github", "lib"]),
    // Policies state what must hold by themselves, so they do not know how the program describes it.
    only("policy", ["policy", "lib/naming", "lib/cluster/neighbourTable", ...plumbing]),
    {
      name: "index.ts imports components, lib only",
      severity: "error",
      from: { path: "^index\\.ts$" },
      to: { path: "^(components/package|programs|cli|github|policy|test)/" },
    },
  ],
  options: {
    tsPreCompilationDeps: true,
    tsConfig: { fileName: "tsconfig.json" },
    doNotFollow: { path: "^(node_modules|test/(live|unit))/" },
    exclude: { path: "^(node_modules|\\.serf)/" },
  },
};
