import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { findCompose, readCompose } from "../../../../lib/apps/compose/read.ts";
import { randomEnvFiles, variablesOf } from "../../../support/envFiles.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { temporaryFolder } from "../../support/stack.ts";

const seed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);

describeUnless(await findCompose().then(() => undefined, String), "an env file", () => {
  const folder = temporaryFolder();
  const files = Array.from({ length: 1000 }, randomEnvFiles(seed));
  const isValid = (text: string) => {
    try {
      return !Object.values(variablesOf(text)).includes(undefined);
    } catch {
      return false;
    }
  };

  /** The variables that Compose reads from each text. */
  async function readByCompose(texts: readonly string[]) {
    const services = texts.map((text, index) => {
      writeFileSync(join(folder, `${index}.env`), text);
      return [`s${index}`, { image: "none", env_file: `${index}.env` }] as const;
    });
    const file = join(folder, "compose.yaml");
    writeFileSync(file, JSON.stringify({ name: "env", services: Object.fromEntries(services) }));
    const { project } = await readCompose([file]);
    return services.map(([name]) => project.services![name]!.environment);
  }

  test(`has the values that Compose reads (seed ${seed})`, async () => {
    const valid = files.filter(isValid);
    expect(valid.length).toBeGreaterThan(900);
    for (const [index, expected] of (await readByCompose(valid)).entries()) {
      const text = valid[index]!;
      expect(variablesOf(text), text).toEqual(expected);
    }
  });

  test(`is refused only if Compose refuses it (seed ${seed})`, async () => {
    const invalid = files.filter((text) => !isValid(text));
    expect(invalid.length).toBeGreaterThan(10);
    for (const text of invalid) {
      await expect(readByCompose([text]), text).rejects.toThrow("Compose refuses the file");
    }
  });
});
