/** A current Docker: the engine built from its Go modules, the client and buildx from conda-forge. */
import { join } from "node:path";
import { UserError } from "../../../lib/system/errors.ts";
import { run } from "../../../lib/system/run.ts";
import { provide } from "../../../cli/setup/tools/cache.ts";
import { isOnPath } from "../../../lib/system/searchPath.ts";
import { installPackages } from "../../../cli/setup/tools/debian.ts";
import { buildEnv } from "../../../cli/setup/tools/goTools.ts";
import { findGo } from "../../../cli/setup/tools/goToolchain.ts";
import { during } from "../../../cli/setup/tools/progress.ts";

const versions = { engine: "29.6.0", client: "29.5.2", buildx: "0.34.1" };

interface GoModule {
  /** With its version. */
  readonly module: string;
  /** What `go mod download -json` prints as `Sum`. The module's own go.sum verifies its dependencies. */
  readonly sum: string;
  readonly packages: readonly string[];
  readonly tags: string;
  readonly usesC?: boolean;
}

/** containerd and runc are of the release lines that the engine's own Dockerfile names. */
const modules: readonly GoModule[] = [
  {
    module: "github.com/moby/moby/v2@v2.0.0-beta.18",
    sum: "h1:eOu0ZKNhBbtLmjVVHfEhpM6PEVG0SZZoRhdSLMZo2TY=",
    packages: ["./cmd/dockerd", "./cmd/docker-proxy"],
    tags: "exclude_graphdriver_btrfs,exclude_graphdriver_zfs",
  },
  {
    module: "github.com/containerd/containerd/v2@v2.2.10",
    sum: "h1:sZ70S6CLnQHa9tu7xTRJAbJUBl57FqdYYRb7Fh4u73A=",
    packages: ["./cmd/containerd", "./cmd/containerd-shim-runc-v2"],
    tags: "no_cri,no_btrfs,no_devmapper,no_zfs",
  },
  {
    module: "github.com/opencontainers/runc@v1.3.6",
    sum: "h1:SLGIymCtsk80iNPWgbc8dtjI30r+5mTVV+4dN8/17Sk=",
    packages: ["."],
    tags: "seccomp",
    usesC: true,
  },
];

/** @returns the folder with `dockerd` and the programs that it runs. */
export function provideEngine(): Promise<string> {
  return provide(`test-docker-${versions.engine}`, async (folder) => {
    await installPackages("what runc is compiled with", "libseccomp-dev", "pkg-config", "gcc");
    await during(`building Docker ${versions.engine}`, async () => {
      for (const module of modules) await build(module, folder);
    });
  });
}

async function build({ module, sum, packages, tags, usesC }: GoModule, out: string): Promise<void> {
  const { command } = await findGo();
  const env = { ...process.env, ...buildEnv, CGO_ENABLED: usesC ? "1" : "0", GOTOOLCHAIN: "local" };
  const go = (...args: string[]) => run(command, args, { env, timeout: 3_600_000 });
  const downloaded = await go("mod", "download", "-json", module);
  const { Dir, Sum } = JSON.parse(downloaded) as { Dir: string; Sum: string };
  if (Sum !== sum) throw new UserError(`${module} has the checksum ${Sum}, expected ${sum}.`);
  await go(
    ...["build", "-C", Dir, "-mod=readonly", "-trimpath", "-buildvcs=false", `-tags=${tags}`],
    "-gcflags=all=-dwarf=false -l",
    `-ldflags=-s -w -X github.com/moby/moby/v2/dockerversion.Version=${versions.engine}`,
    ...["-o", `${out}/`, ...packages],
  );
}

/** A program that installs from conda-forge. GitHub's runners have only `conda`. */
export function findConda(): string | undefined {
  return ["micromamba", "conda"].find(isOnPath);
}

/** @returns the folder with `docker` and `docker-buildx`. */
export async function provideClient(): Promise<string> {
  const { client, buildx } = versions;
  const entry = await provide(`test-docker-client-${client}-${buildx}`, async (folder) => {
    const conda = findConda();
    if (conda === undefined) {
      throw new UserError(
        "The docker client comes from conda-forge, which needs conda or micromamba: https://mamba.readthedocs.io",
      );
    }
    const create = ["create", "--yes", "--prefix", join(folder, "env")];
    const channel = ["--override-channels", "--channel", "conda-forge"];
    const packages = [`docker-cli=${client}`, `docker-buildx=${buildx}`];
    await during(`installing the docker client ${client}`, () =>
      run(conda, [...create, ...channel, ...packages], { timeout: 600_000 }),
    );
  });
  return join(entry, "env", "bin");
}
