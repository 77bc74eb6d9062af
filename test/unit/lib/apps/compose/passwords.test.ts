import { execFileSync } from "node:child_process";
import { beforeEach, describe, expect, test } from "vitest";
import type { ComposeService } from "../../../../../lib/apps/compose/model.ts";
import { shellWord } from "../../../../../lib/apps/compose/variables.ts";
import { randomNumbers } from "../../../../support/random.ts";
import { convert, enterEmptyFolder, image, write } from "./converted.ts";

beforeEach(enterEmptyFolder);

describe("passwords", () => {
  test("become secrets, and those with one value share a secret", () => {
    const file = write("token.txt", "from a file\n");
    const { apps, secrets } = convert(
      {
        db: {
          image,
          environment: { POSTGRES_PASSWORD: "db", POSTGRES_USER: "db", KEYCLOAK_ADMIN: "ada" },
        },
        web: {
          image,
          environment: { DB_PASS: "db", TOKEN_FILE: "/run/secrets/token" },
          secrets: [{ source: "token" }],
        },
      },
      { secrets: { token: { file } } },
    );
    expect(Object.fromEntries(secrets)).toEqual({
      postgres_password: "db",
      token: "from a file\n",
    });
    expect(apps).toEqual({
      db: {
        image,
        environment: { POSTGRES_USER: "db", KEYCLOAK_ADMIN: "ada" },
        secretEnvironment: { POSTGRES_PASSWORD: "postgres_password" },
      },
      web: {
        image,
        environment: { TOKEN_FILE: "/run/secrets/token" },
        secretEnvironment: { DB_PASS: "postgres_password" },
        secrets: ["token"],
      },
    });
  });

  const password = "Zq7horse";
  test.each<ComposeService>([
    { environment: { SECRET_KEY_BASE: password } },
    { environment: { DATABASE_URL: `postgres://u:${password}@db/x` } },
    { environment: { CONNECTION: `Server=db;Password=${password};` } },
    { environment: { "spring.datasource.password": password } },
    { environment: { APP_KEY: password, OTHER: `x${password}x` } },
    { command: ["redis-server", "--requirepass", password] },
    { entrypoint: ["serve", "--password"], command: [password] },
    { healthcheck: { test: ["CMD-SHELL", `mysqladmin ping -uroot -p${password}`] } },
    {
      healthcheck: { test: ["CMD", "cli", "-a", password] },
      environment: { REDIS_PASSWORD: password },
    },
    { build: { context: "/web", args: { NPM_TOKEN: password } } },
  ])("do not remain in the settings or the notes: %j", (service) => {
    const { settings, listed } = convert({ web: { image, ...service } });
    expect(JSON.stringify(settings) + listed).not.toContain(password);
  });

  test("reach a command unchanged through the shell", () => {
    const random = randomNumbers(62);
    const text = () =>
      Array.from(
        { length: Math.floor(random() * 5) },
        () => "ab \"'\\$;*`"[Math.floor(random() * 10)]!,
      ).join("");
    const secret = "p $a'\"s";
    const words = Array.from(
      { length: 200 },
      () => `${text()}${random() < 0.7 ? secret : ""}${text()}`,
    );
    const script = `printf '%s\\n' ${words.map((word) => shellWord(word, [secret], () => "P")).join(" ")}`;
    expect(script).not.toContain(secret);
    expect(execFileSync("/bin/sh", ["-c", script], { env: { P: secret }, encoding: "utf8" })).toBe(
      `${words.join("\n")}\n`,
    );
  });
});
