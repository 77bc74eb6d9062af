/** The versions of the tools that setup provides. Those of Node.js packages are in package.json. */
export const versions = {
  /** The Pulumi CLI with its Node.js language host. */
  pulumi: "3.276.0",
  /** The plugins that belong to @pulumi/docker and @pulumi/command. */
  plugins: { docker: "5.2.0", command: "1.2.1" },
} as const;

/** The oldest Go that compiles the tools; see the `go` lines in cli/setup/go. */
export const oldestGo = "1.26.6";

/** The Go toolchain for machines without a recent enough Go, with its module checksums. */
export const goToolchain = {
  version: "1.26.8",
  sums: {
    "linux-amd64": "h1:ZOmGe1OnfREDMIdb1Qi4G9JSuDPBLGExZMQ4nis1RXM=",
    "linux-arm64": "h1:sYL/O6MqS68ML0kjsQ36WoYIpJqkw60TxizWUYUKQMc=",
  },
} as const;
