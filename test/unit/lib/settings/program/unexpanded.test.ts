import { describe, expect, test } from "vitest";
import { settingsErrorsOf } from "../../../support/settings.ts";

describe.each(["app", "workload"])("a command of %s", (kind) => {
  function errorsOf(program: object): string {
    const web = {
      count: 1,
      [kind]: { image: "redis", environment: { PASSWORD: "x" }, envFile: "./.env", ...program },
    };
    const facts = { readText: () => "FROM_FILE=1", sizeOf: () => 11 };
    return settingsErrorsOf({ groups: JSON.stringify({ web }) }, facts).join();
  }

  test.each([
    [{ command: "redis-server --requirepass $PASSWORD" }, "command has $PASSWORD"],
    [{ command: 'redis-server --requirepass="${PASSWORD}"' }, "command has $PASSWORD"],
    [{ command: "psql -c 'select $FROM_FILE'" }, "command has $FROM_FILE"],
    [{ command: "sh ./start $PASSWORD" }, "command has $PASSWORD"],
    [{ entrypoint: "serve $HOME" }, "entrypoint has $HOME"],
  ])("%j is refused, since no shell reads it", (program, error) => {
    expect(errorsOf(program)).toContain(`groups.web.${kind}.${error}, but no shell runs it`);
  });

  test.each([
    { command: ["redis-server", "--requirepass", "$PASSWORD"] },
    { command: "sh -c 'exec redis-server --requirepass $PASSWORD'" },
    { command: 'gosu redis /bin/bash -ec "echo $PASSWORD"' },
    { entrypoint: ["sh", "-c"], command: "'echo $PASSWORD'" },
    { command: "awk '{ print $1, $NF }'" },
  ])("%j is accepted", (program) => {
    expect(errorsOf(program)).toBe("");
  });
});
