import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { findCompose, readCompose } from "../../../../lib/apps/compose/read.ts";
import { randomNumbers } from "../../../support/random.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { Project } from "../../support/project.ts";
import { temporaryFolder } from "../../support/stack.ts";

// The import must agree with two parsers that are not its own: Compose's, and Pulumi's.

const firstSeed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);

/** Writes files that include and extend each other. Each has a marker that shows in the project if Compose reads it. */
function generateFiles(seed: number, root: string) {
  const random = randomNumbers(seed);
  const markers = new Map<string, string>();
  let count = 0;
  const newFolder = () => join(root, ...["a", "b"].slice(random() * 3), `d${count++}`);
  const spell = (path: string, from: string) => (random() < 0.8 ? relative(from, path) : path);

  function write(path: string, textOf: (marker: string) => string): string {
    const marker = `m${count++}m`;
    markers.set(path, marker);
    const text = textOf(marker);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    return path;
  }

  function service(marker: string, folder: string, depth: number): object {
    const own = { image: "a", environment: { [marker]: "${V:-}" } };
    if (depth === 0 || random() < 0.5) return own;
    const baseFolder = newFolder();
    const base = write(join(baseFolder, "base.yaml"), (marker) =>
      JSON.stringify({ services: { base: service(marker, baseFolder, depth - 1) } }),
    );
    return { ...own, extends: { file: spell(base, folder), service: "base" } };
  }

  function include(from: string, depth: number): object {
    const folder = newFolder();
    const directory = random() < 0.3 ? newFolder() : undefined;
    const envFile = random() < 0.4 ? join(newFolder(), "vars") : undefined;
    const variable = `V${count++}`;
    mkdirSync(directory ?? folder, { recursive: true });
    write(envFile ?? join(directory ?? folder, ".env"), (marker) => `${variable}=${marker}`);
    const file = project(join(folder, "a.yaml"), directory ?? folder, depth, variable);
    return {
      path: spell(file, from),
      project_directory: directory && spell(directory, from),
      env_file: envFile && spell(envFile, from),
    };
  }

  function project(file: string, folder: string, depth: number, variable: string): string {
    return write(file, (marker) =>
      JSON.stringify({
        include: depth === 0 ? [] : [include(folder, depth - 1)],
        services: { [marker]: service(marker, folder, 2) },
      }).replaceAll("${V:", `\${${variable}:`),
    );
  }

  const folder = newFolder();
  const file = project(join(folder, "compose.yaml"), folder, 1 + (seed % 3), "V");
  markers.delete(file);
  return { file, markers };
}

describeUnless(await findCompose().then(() => undefined, String), "an import", () => {
  test("finds every file that Compose reads", async () => {
    let compared = 0;
    for (let seed = firstSeed; seed < firstSeed + 45; seed++) {
      const { file, markers } = generateFiles(seed, temporaryFolder());
      // Compose does not find every relative path in a nested include.
      const parsed = await readCompose([file]).catch(() => undefined);
      if (parsed === undefined) continue;
      // The import then asks the user, whatever else it has found.
      if (parsed.inputs.some(({ path }) => path === undefined)) continue;
      compared++;
      const output = JSON.stringify(parsed.project);
      const read = [...markers]
        .filter(([, marker]) => output.includes(marker))
        .map(([path]) => path);
      expect(new Set(parsed.inputs.map(({ path }) => path)), `seed ${seed}`).toEqual(new Set(read));
    }
    expect(compared).toBeGreaterThan(10);
  });

  test("writes a file from which Pulumi reads every short string unchanged", async () => {
    const project = new Project();
    onTestFinished(() => project.remove());
    const characters = "!\"#%&'()*+,-./:;<=>?@[\\]^_`{|}~ a0".split("");
    const texts = characters.flatMap((first) => [
      first,
      ...characters.flatMap((second) => [
        first + second,
        `a${first}${second}`,
        `${first}a${second}`,
      ]),
    ]);
    const environment = Object.fromEntries(texts.map((text, index) => [`V${index}`, text]));
    const web = { image: "site:1", command: ["serve", ...texts], environment };
    project.write("compose.yaml", JSON.stringify({ services: { web } }));
    // The import reads its file back through Pulumi, and exits with 1 if that differs.
    await project.exit(0, "import", "--stack", "e2e-strings");
  });
});
