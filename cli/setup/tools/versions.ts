/** The versions of the tools that setup provides. Those of Node.js packages are in package.json. */
export const versions = {
  /** The Pulumi CLI with its Node.js language host. */
  pulumi: "3.281.0",
  /** The plugins that belong to @pulumi/docker and @pulumi/command. */
  plugins: { docker: "5.2.0", command: "1.2.1" },
} as const;

/** The oldest Go that compiles the tools; see the `go` lines in cli/setup/go. */
export const oldestGo = "1.26.6";

/** The Go toolchain for machines without a recent enough Go, with its module checksums. */
export const goToolchain = {
  version: "1.26.12",
  sums: {
    "linux-amd64": "h1:DGj9VgRtxSoBNckjJQmoctYbmusXkz8GuaKZn0ZfnNo=",
    "linux-arm64": "h1:DIDTFwAR4kL7baUTQREhcsf1QBeQIqe74G0Y21WEph0=",
  },
} as const;
