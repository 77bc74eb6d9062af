import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { run } from "../../../../lib/system/run.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { whyHostsUnavailable } from "../../support/hosts/site.ts";

// test/live/long/peers/reachability.test.ts sends packets through these rules.

const [script] = /(?<=```sh\n)machines=[^`]+/.exec(readFileSync("docs/teams/peers.md", "utf8"))!;

function rulesAfter(...scripts: string[]): Promise<string> {
  const commands = 'for script; do sh -c "$script"; done; iptables -t mangle -S; iptables -S';
  return run("unshare", ["--net", "sh", "-ec", commands, "sh", ...scripts]);
}

describeUnless(whyHostsUnavailable(), "the firewall script of the manual", () => {
  test("leaves the same rules whatever it has set before", async () => {
    const earlier = script.replace("192.0.2.12", "192.0.2.13").replace(":25255", ":25099");
    const rules = await rulesAfter(script);
    expect(rules).toContain("192.0.2.12");
    expect(await rulesAfter(earlier, script, script)).toBe(rules);
  });

  test("works with the PATH that cron gives it", async () => {
    expect(await rulesAfter(`PATH=/usr/bin:/bin\n${script}`)).toContain("192.0.2.12");
  });

  test("fails for a mistake", async () => {
    await expect(rulesAfter(script, script.replace("25255", "99999"))).rejects.toThrow("99999");
  });
});
