import { execFileSync } from "node:child_process";
import { beforeEach, describe, expect, test } from "vitest";
import type { ComposeService } from "../../../../../lib/apps/compose/model.ts";
import { commandLine } from "../../../../../lib/apps/compose/shellWords.ts";
import { randomNumbers } from "../../../../support/random.ts";
import { convert, engineWith, enterEmptyFolder, image, write } from "./converted.ts";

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
    { environment: { SHOP_DBPASS: password } },
    { environment: { MAIL: `smtp://me@example.com:${password}@host` } },
    { environment: { NOTIFY: `discord://${password}@id` } },
    { environment: { SECRET_KEY_BASE: password } },
    { environment: { DATABASE_URL: `postgres://u:${password}@db/x` } },
    { environment: { CONNECTION: `Server=db;Password=${password};` } },
    { environment: { "spring.datasource.password": password } },
    { environment: { APP_KEY: password, OTHER: `x${password}x` } },
    { environment: { DATABASE_URL: `postgres://app:ab/${password}@db` } },
    { environment: { DATABASE_URL: `postgres://app:/${password}@db` } },
    { environment: { DSN: `app:${password}@tcp(db:3306)/app` } },
    { environment: { REPOSITORY: `https://${password}@host/x.git` } },
    { environment: { FEED: `https://host/feed?page=1&api_key=${password}` } },
    { environment: { STRIPE_KEY_LIVE: password } },
    { environment: { JAVA_OPTS: `-Xmx1g -Ddb.password=${password}` } },
    { environment: { CONFIG: `{"clientSecret": "${password}"}` } },
    { environment: { NEO4J_AUTH: `neo4j/${password}` } },
    { environment: { BASIC_AUTH: `admin:${password}` } },
    { environment: { REDISCLI_AUTH: password } },
    { environment: { RABBITMQ_ERLANG_COOKIE: password } },
    { environment: { CONFIG: `url 'x'\nrails['smtp_password'] = '${password}'` } },
    { environment: { CONFIG: `['db' => ['password' => "${password}"]]` } },
    { environment: { CONFIG: `define( 'SMTP_PASS', '${password}' );` } },
    { environment: { CONFIG: `db:\n  password: ${password}\n` } },
    { environment: { CONFIG: `[db]\npassword = ${password}\n` } },
    { command: [`--master-key=${password}`] },
    { command: ["serve", "--token", `two ${password}`] },
    { command: ["sh", "-c", `serve --password 'two ${password}'`] },
    {
      command: ["serve", "--password", password],
      healthcheck: { test: ["CMD-SHELL", `probe -x ${password}`] },
    },
    { healthcheck: { test: ["CMD", "redis-cli", "-a", password, "ping"] } },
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

  test.each([
    ["ACCESS_TOKEN_EXPIRE_MINUTES", "30"],
    ["JWT_TOKEN_TTL", "15m"],
    ["SECRET_KEY_FILE", "/run/key"],
    ["NEO4J_AUTH", "none"],
    ["URL_AUTH", "https://host/login"],
    ["INITDB_ARGS", "--auth=scram-sha-256"],
    ["SESSION_COOKIE", "sid"],
    ["CACHE_BYPASS", "/admin"],
    ["DATABASE", "postgres://shop@db/shop"],
    ["TOKENIZER", "whitespace"],
    ["SITE", "http://host:8080/users/a@b"],
    ["REMOTE", "ssh://git@host/x.git"],
  ])("are not suspected in %s=%s", (name, value) => {
    const { apps } = convert({ web: { image, environment: { [name]: value } } });
    expect(apps["web"]).toEqual({ image, environment: { [name]: value } });
  });

  test("take no user, module or other secret with them when they change", () => {
    const { apps } = convert({
      db: { image, environment: { DB_PASSWORD: "myproject", DB_USER: "myproject" } },
      web: {
        image,
        environment: {
          DB_PASSWORD: "myproject",
          SECRET_KEY: "myproject",
          SETTINGS: "myproject.live",
        },
        command: ["gunicorn", "myproject.wsgi"],
        healthcheck: { test: ["CMD", "psql", "postgres://myproject:myproject@db/myproject"] },
      },
    });
    expect(apps["db"]!["environment"]).toEqual({ DB_USER: "myproject" });
    expect(apps["web"]).toMatchObject({
      command: ["gunicorn", "myproject.wsgi"],
      environment: { SETTINGS: "myproject.live" },
      secretEnvironment: { DB_PASSWORD: "db_password", SECRET_KEY: "secret_key" },
      checkCommand: `exec psql postgres://myproject:"\${DB_PASSWORD}"'@db/myproject'`,
    });
  });

  test("in a command reach the image's entrypoint as before, or need a decision", () => {
    const services = { search: { image, command: [`--master-key=${password}`] } };
    const known = convert(services, {}, engineWith({ [image]: { entrypoint: ["/bin/search"] } }));
    expect(known.apps["search"]).toMatchObject({
      entrypoint: ["/bin/sh", "-c"],
      command: ['exec /bin/search --master-key="${SECRET_SEARCH_PASSWORD}"'],
    });
    expect(known.decisions).toBe("");
    expect(convert(services).decisions).toContain("search, command: ");
  });

  test("in a command do not cost the app the variables that a shell drops", () => {
    const { apps } = convert({
      web: { image, entrypoint: ["serve", `--token=${password}`], environment: { "a.b": "c" } },
    });
    expect(apps["web"]!["command"]).toEqual([expect.stringMatching(/^exec env -- a\.b=c serve /)]);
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
    const hidden = [...words.join(" ").matchAll(/p \$a'"s/g)].map(({ index }) => ({
      start: index,
      end: index + secret.length,
    }));
    const script = `printf '%s\\n' ${commandLine(words, hidden, () => "P")}`;
    expect(script).not.toContain(secret);
    expect(execFileSync("/bin/sh", ["-c", script], { env: { P: secret }, encoding: "utf8" })).toBe(
      `${words.join("\n")}\n`,
    );
  });
});
