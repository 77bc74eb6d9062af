import { spawn } from "node:child_process";
import { once } from "node:events";
import { resolve } from "node:path";
import { text } from "node:stream/consumers";
import { expect, test } from "vitest";
import { messageOf } from "../../../../cli/setup/main.ts";

test("a command finishes its work when its output pipe is closed", async () => {
  const program = `
    import { setTimeout } from "node:timers/promises";
    import { main } from ${JSON.stringify(resolve("cli/setup/main.ts"))};
    await main(async () => {
      for (let line = 1; line <= 10; line++) {
        console.log("line", line);
        await setTimeout(20);
      }
      console.error("finished");
      return 3;
    });
  `;
  const child = spawn(process.execPath, ["--input-type=module", "--eval", program]);
  child.stdout.once("data", () => child.stdout.destroy());
  const [complaints, ended] = await Promise.all([text(child.stderr), once(child, "close")]);
  expect(complaints).toBe("finished\n");
  expect(ended).toEqual([3, null]);
});

test("a permission error says what to do", () => {
  const refused = (code: string) =>
    Object.assign(new Error(`${code}: refused, open '.serf/passphrase'`), { code, path: ".serf" });
  expect(messageOf(refused("EACCES"))).toMatch(/^EACCES: .*\nThis user is not allowed to do that/);
  expect(messageOf(refused("ENOSPC"))).toBe("ENOSPC: refused, open '.serf/passphrase'");
  expect(messageOf(new Error("No."))).toBe("No.");
});
