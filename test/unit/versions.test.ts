/** Versions that must match, but are in more than one file. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { goToolchain, oldestGo, versions } from "../../cli/setup/tools/versions.ts";

const read = (file: string) => readFileSync(file, "utf8");

const { packages } = JSON.parse(read("package-lock.json")) as {
  readonly packages: Readonly<
    Record<string, { readonly version: string; readonly dependencies?: object }>
  >;
};

/** The installed versions of what the program imports. package.json allows others, for programs that use this package. */
const dependencies = Object.fromEntries(
  Object.keys(packages[""]!.dependencies!).map((name) => [
    name,
    packages[`node_modules/${name}`]!.version,
  ]),
);

/** How many minor versions Pulumi's command line and SDK may differ; docs/contributing/README.md says why. */
const mostMinorsApart = 1;

/** @param index 0 for the major version, 1 for the minor. */
const partOf = (version: string, index: number) => Number(version.split(".")[index]);

const [cliGoMod, pluginsGoMod] = ["cli/setup/go/pulumi/go.mod", "cli/setup/go/plugins/go.mod"];

/** The versions of the modules that a go.mod requires. */
function requiredBy(file: string): Map<string, string> {
  const lines = [...read(file).matchAll(/^\t(\S+) (v\S+)/gm)];
  return new Map(lines.map(([, module, version]) => [module!, version!]));
}

describe("Pulumi's command line", () => {
  const sdk = dependencies["@pulumi/pulumi"]!;

  test("has the SDK's major version, and nearly its minor version", () => {
    const both = `command line ${versions.pulumi}, SDK ${sdk}`;
    expect(partOf(versions.pulumi, 0), both).toBe(partOf(sdk, 0));
    const apart = Math.abs(partOf(versions.pulumi, 1) - partOf(sdk, 1));
    expect(apart, both).toBeLessThanOrEqual(mostMinorsApart);
  });

  test("is supported from the version of the oldest SDK on, as the manual says", () => {
    const [, oldest] = /"@pulumi\/pulumi": "\^(\d+\.\d+)/.exec(read("package.json")) ?? [];
    expect(read("docs/start/installation.md")).toContain(`Pulumi ${oldest!} or later`);
  });

  test.each(["pkg", "sdk"])("is the version of the build route's module %s", (part) => {
    const module = `github.com/pulumi/pulumi/${part}/v3`;
    expect(requiredBy(cliGoMod).get(module)).toBe(`v${versions.pulumi}`);
  });
});

describe("plugins", () => {
  test("have the versions of the SDKs that the program imports", () => {
    const sdks = Object.entries(dependencies).flatMap(([name, version]) => {
      const [, plugin] = /^@pulumi\/(.*)$/.exec(name) ?? [];
      const isPlugin = plugin !== undefined && !["pulumi", "policy"].includes(plugin);
      return isPlugin ? [[plugin, version] as const] : [];
    });
    expect(versions.plugins).toEqual(Object.fromEntries(sdks));
  });

  test("are pinned, since a newer package would ask for a plugin that setup has not installed", () => {
    const { docker, command } = versions.plugins;
    expect(packages[""]!.dependencies).toMatchObject({
      "@pulumi/docker": docker,
      "@pulumi/command": command,
    });
  });

  test("are built with the same libraries as the command line, which are then compiled once", () => {
    const ofCli = requiredBy(cliGoMod);
    const different = [...requiredBy(pluginsGoMod)].filter(
      ([module, version]) =>
        !module.startsWith("github.com/pulumi/pulumi/") &&
        (ofCli.get(module) ?? version) !== version,
    );
    expect(different).toEqual([]);
  });
});

describe("Go", () => {
  test.each([cliGoMod, pluginsGoMod])("is new enough for %s", (file) => {
    const [, wanted] = /^go (\S+)$/m.exec(read(file)) ?? [];
    expect(wanted).toBe(oldestGo);
  });
});

test("Serf and the programs in Go are compiled in the same image", () => {
  const images = [
    "docker",
    "docker/attributes",
    ...["balancer", "scheduler", "proxy"].map((name) => `docker/${name}`),
  ].map((folder) => /^ARG BUILDER_IMAGE=.*$/m.exec(read(`${folder}/Dockerfile`))!.toString());
  expect(new Set(images).size).toBe(1);
});

interface CustomManager {
  readonly managerFilePatterns: readonly string[];
  readonly matchStrings: readonly string[];
  readonly matchStringsStrategy?: string;
}

/** The versions that the update bot finds: `currentValue` of the last pattern, within the other patterns' matches. */
function foundBy({ matchStrings }: CustomManager, text: string): string[] {
  const [last = "", ...outer] = matchStrings.toReversed();
  const texts = outer
    .toReversed()
    .reduce(
      (parts, pattern) => parts.flatMap((part) => part.match(new RegExp(pattern, "g")) ?? []),
      [text],
    );
  return texts.flatMap((part) =>
    [...part.matchAll(new RegExp(last, "g"))].map(({ groups }) => groups!["currentValue"]!),
  );
}

describe("the update bot", () => {
  const { customManagers } = JSON.parse(read("renovate.json")) as {
    readonly customManagers: readonly CustomManager[];
  };
  const found = (file: string) =>
    customManagers
      .filter(({ managerFilePatterns }) =>
        managerFilePatterns.some((pattern) => new RegExp(pattern.slice(1, -1)).test(file)),
      )
      .flatMap((manager) => foundBy(manager, read(file)));

  test("finds the versions that setup provides", () => {
    const { pulumi, plugins } = versions;
    const expected = [pulumi, plugins.docker, plugins.command, goToolchain.version];
    expect(found("cli/setup/tools/versions.ts")).toEqual(expected);
  });

  test.each([
    ["docker/Dockerfile", 2],
    ["docker/balancer/Dockerfile", 2],
    ["docker/scheduler/Dockerfile", 1],
    ["docker/proxy/Dockerfile", 1],
    ["docker/attributes/Dockerfile", 1],
  ])("finds the base images in %s", (file, count) => {
    const tags = [...read(file).matchAll(/^ARG \w+_IMAGE=[^:]+:([^@]+)@/gm)];
    expect(tags).toHaveLength(count);
    expect(found(file)).toEqual(tags.map(([, tag]) => tag));
  });

  test("finds nginx wherever it is suggested, at one version", () => {
    const args = ["grep", "--files-with-matches", "nginx:1\\.[0-9]", "--", ":!test"];
    const files = execFileSync("git", args, { encoding: "utf8" }).trim().split("\n");
    const [version = ""] = found("cli/init/newProject.ts");
    for (const file of files) {
      for (const [, tag] of read(file).matchAll(/nginx:(1\.\d+(-alpine)?)/g)) {
        expect(found(file), file).toContain(tag);
        expect([version, `${version}-alpine`], file).toContain(tag);
      }
    }
  });
});

test("a release tag of this commit has the version of package.json", () => {
  const { version } = JSON.parse(read("package.json")) as { readonly version: string };
  const tags = execFileSync("git", ["tag", "--points-at", "HEAD"], { encoding: "utf8" });
  const releases = tags.split("\n").filter((tag) => /^v\d/.test(tag));
  for (const tag of releases) expect(tag).toBe(`v${version}`);
});
