import { execFileSync } from "node:child_process";
import { beforeEach, expect, test } from "vitest";
import { findInputs } from "../../../../../lib/apps/compose/inputs.ts";
import type { ComposeService } from "../../../../../lib/apps/compose/model.ts";
import { convert, enterEmptyFolder, image, write } from "./converted.ts";

// test/live/engine/data/privateValues.test.ts has the same subject with Compose itself.

beforeEach(enterEmptyFolder);

/** Imports a service that is written in one way, and that Compose has filled in. */
function load(written: string, web: ComposeService) {
  write("compose.yaml", `services:\n  web: ${written}`);
  const { apps, ...rest } = convert({ web: { image, ...web } }, {}, findInputs([]));
  return { web: apps["web"]!, ...rest };
}

test.each([
  ["${A}", "8080"],
  ["${A}", "Europe/Berlin"],
  ["${A}", "web"],
  ["${A:-https://example.com}", "https://example.com"],
  ["http://backend:${A}/index", "http://backend:8080/index"],
  ["$${AMOUNT} each", "${AMOUNT} each"],
])("%s as %s stays in plain text", (written, A) => {
  expect(load(`{ environment: { A: "${written}" } }`, { environment: { A } }).web).toEqual({
    image,
    environment: { A },
  });
});

test("only the private part of a command becomes a secret, under its variable's name", () => {
  const { web, secrets } = load(`{ entrypoint: 'serve --at "the \${PLACE:?} now"' }`, {
    entrypoint: ["serve", "--at", "the old mill now"],
  });
  expect(web["command"]).toEqual([`exec serve --at 'the '"\${SECRET_PLACE}"' now'`]);
  expect(Object.fromEntries(secrets)).toEqual({ place: "old mill" });
});

test("an env file stays, and what it would set differently is encrypted", () => {
  const path = write(
    "site.env",
    "PHRASE=old mill\nLONG=${PHRASE} road\nDB_PASSWORD=1234\na.b=old mill",
  );
  const environment = {
    PHRASE: "old mill",
    LONG: "old mill road",
    DB_PASSWORD: "1234",
    "a.b": "old mill",
  };
  expect(load("{ env_file: site.env }", { env_file: [{ path }], environment }).web).toEqual({
    image,
    envFile: ["./site.env"],
    secretEnvironment: { LONG: "long", DB_PASSWORD: "db_password" },
  });
});

test("a private value in a setting that cannot be encrypted needs a decision", () => {
  write(".env", "REGISTRY=inner.example\nTAG=1.2\nPHRASE=old mill");
  const written = '{ image: "${REGISTRY}/a:${TAG}", user: "${WHO:-root}", labels: [$PHRASE] }';
  expect(load(written, {}).decisions).toMatch(/^\.env, variables: .* values of REGISTRY\./);
});

test("a file whose indentation only Compose accepts still has its own values", () => {
  const { web } = load('\n    environment: { A: "a long value" }\n    command: [\n  "serve"\n  ]', {
    environment: { A: "a long value" },
  });
  expect(web).toEqual({ image, environment: { A: "a long value" } });
});

test("a number that may be a PIN is named if it stays in plain text", () => {
  const written = "{ environment: { PIN: $PIN, DB_PORT: $PORT, PUID: $ID, TTL: 3600 } }";
  const environment = { PIN: "4821", DB_PORT: "5432", PUID: "1000", TTL: "3600" };
  expect(load(written, { environment }).listed).toMatch(/numbers stay in plain text.*: PIN\.$/m);
});

test("a name with SECRET is a secret even if it ends in _ID", () => {
  const environment = { VAULT_SECRET_ID: "4f1c-77aa", AWS_ACCESS_KEY_ID: "AKIA77" };
  expect([...convert({ web: { image, environment } }).secrets.keys()]).toEqual(["vault_secret_id"]);
});

test.for(["", "*.override.yaml"])(
  "values from a Compose file are private if Git ignores it: %j",
  (pattern) => {
    execFileSync("git", ["init", "--quiet"], { stdio: "ignore" });
    write(".gitignore", pattern);
    write("compose.override.yaml", "services: { web: { environment: { B: hidden-value } } }");
    const environment = { A: "open-value", B: "hidden-value" };
    const { secrets, web } = load("{ environment: { A: open-value } }", { environment });
    expect([...secrets.values()]).toEqual(pattern ? ["hidden-value"] : []);
    expect(web["environment"]).toEqual(pattern ? { A: "open-value" } : environment);
  },
);
