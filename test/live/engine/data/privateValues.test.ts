import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { importReport } from "../../../../cli/import/importReport.ts";
import { convertProject } from "../../../../lib/apps/compose/convert.ts";
import { variablesIn } from "../../../../lib/apps/compose/inputs.ts";
import { findCompose, readCompose } from "../../../../lib/apps/compose/read.ts";
import { randomNumbers } from "../../../support/random.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { temporaryFolder } from "../../support/stack.ts";

// What an import finds in `.env` or an `env_file` reaches the app as under Compose, but neither the stack's file nor the notes.

const firstSeed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);

/** Each word of a private value has it. It looks like no password, and neither do the names. */
const marker = "orchard";

function generate(seed: number): Record<string, string> {
  const random = randomNumbers(seed);
  const pick = <T>(items: readonly T[]) => items[Math.floor(random() * items.length)]!;
  const value = () =>
    `${marker}${pick(["", " ", "@", ":", "/", "=", "-", "#"])}${marker}${pick(["", "s", "7"])}`;
  const names = ["ONE", "TWO", "SIX"];
  const reference = () =>
    pick(["$N", "${N}", "${N:-other}", "${N:?}", "${UNSET:-${N}}"]).replace(/\bN\b/, pick(names));
  const text = () =>
    pick(["R", "R", "--at=R", "x://R/y", "R:R", "R, and R.", "plain-words", "$$5 R"]).replaceAll(
      "R",
      reference,
    );
  const line = () => `echo ${pick([`"${text()}"`, `'${text()}'`, reference()])} "${text()}"`;
  const words = () => pick([line(), ["echo", text(), text()], ["sh", "-c", line()]]);
  const services = Array.from(
    { length: 12 },
    (_, index) =>
      [
        `s${index}`,
        {
          ...pick([
            { image: "site:1" },
            { build: { context: ".", args: pick([{ A: text() }, ["ONE"]]) } },
          ]),
          environment: pick([{ A: text(), TWO: null }, [`A=${text()}`, "SIX"], []]),
          env_file: pick([[], ["a.env"], ["a.env", "b.env"], [".env"]]),
          entrypoint: pick([["env"], words()]),
          command: words(),
          healthcheck: {
            test: pick([line(), ["CMD", "echo", text()], ["CMD-SHELL", "echo", reference()]]),
          },
          labels: { a: text() },
        },
      ] as const,
  );
  return {
    "compose.yaml": JSON.stringify({ name: "shop", services: Object.fromEntries(services) }),
    ".env": names.map((name) => `${name}='${value()}'`).join("\n"),
    "a.env": `A='${value()}'\nB="${value()}"\nC=x\${ONE}\nc.d='${value()}'`,
    "b.env": `B='${value()}'\n${pick(["TWO", "NOWHERE", ""])}`,
  };
}

interface App {
  readonly environment?: Record<string, string>;
  readonly envFile?: string[];
  readonly secretEnvironment?: Record<string, string>;
  readonly entrypoint: string[];
  readonly command: string[];
  readonly checkCommand: string | string[];
}

describeUnless(await findCompose().then(() => undefined, String), "an import", () => {
  const folder = temporaryFolder();

  test.for([0, 1, 2, 3].map((index) => firstSeed + index))(
    "keeps private values private, seed %i",
    async (seed) => {
      for (const [name, text] of Object.entries(generate(seed)))
        writeFileSync(join(folder, name), text);
      const files = [join(folder, "compose.yaml")];
      const parsed = await readCompose(files);
      const source = { ...parsed, files, stack: "dev", isDeployed: false, engine: undefined };
      const imported = convertProject(parsed.project, { ...source, allowsHome: true });
      expect(JSON.stringify(imported.settings) + importReport(source, imported).text).not.toContain(
        marker,
      );

      const groups = imported.settings["groups"] as Record<string, { app: App }>;
      for (const [name, service] of Object.entries(parsed.project.services!)) {
        const { envFile = [], environment, secretEnvironment = {}, ...app } = groups[name]!.app;
        const variables = Object.fromEntries([
          ...envFile.flatMap((path) => Object.entries(variablesIn(path))),
          ...Object.entries(environment ?? {}),
          ...Object.entries(secretEnvironment).map(
            ([key, secret]) => [key, imported.secrets.get(secret)!] as const,
          ),
        ]);
        expect(variables, name).toMatchObject(service.environment ?? {});
        const outputOf = (command: string | readonly string[]) => {
          const [program, ...args] = typeof command === "string" ? ["sh", "-c", command] : command;
          const env = { ...variables, PATH: process.env["PATH"] };
          return spawnSync(program!, args, { env, encoding: "utf8" }).stdout;
        };
        expect(outputOf([...app.entrypoint, ...app.command]), name).toBe(
          outputOf([...service.entrypoint!, ...service.command!]),
        );
        const [kind, ...check] = service.healthcheck!.test!;
        expect(outputOf(app.checkCommand), name).toBe(
          outputOf(kind === "CMD" ? check : check.join(" ")),
        );
      }
    },
  );
});
