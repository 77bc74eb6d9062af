// The site's private key and the gossip key, in the stacks that have several hosts. The tests of a stack run in order.
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { newKey } from "../../../lib/serf/keyring.ts";
import { askSecurely } from "../support/ask.ts";
import { describeUnless } from "../support/describeUnless.ts";
import { whyHostsUnavailable } from "../support/hosts/site.ts";
import { groupsWith, setNewCertificate, siteName } from "../support/ownCertificate.ts";
import { projectWith } from "../support/stack.ts";
import { bedOf } from "./bedStack.ts";

const port = 8443;
const balancer = { port: 8080, address: "0.0.0.0", tls: { port, certificate: "site" } };
const groups = { web: { count: 1, app: { build: "examples/web", port: 8000, stopTimeout: 1 } } };

describeUnless(whyHostsUnavailable(), "the keys of a site", () => {
  const bed = bedOf({ engines: 2, managers: 1 });

  describe.each([
    ["e2e-keys-engines", () => ({ ...bed.registrySettings, engines: bed.engineSettings })],
    ["e2e-keys-services", () => bed.serviceSettings],
  ])("%s", (stack, place) => {
    const project = projectWith({}, { timeout: 900_000 });
    const file = `Pulumi.${stack}.yaml`;
    const command = (name: string, ...args: string[]) =>
      project.succeed(name, ...args, "--stack", stack);

    beforeAll(async () => {
      project.configure(stack, {
        ...place(),
        convergenceTimeout: 120,
        joiners: 0,
        groups,
        balancer,
      });
      await command("pulumi", "config", "set", "--secret", "gossipKey", newKey());
    });

    // The next stack has the same engines and ports.
    afterAll(() => command("stop", "--yes"));

    test.each(["the first", "another"])(
      "%s certificate is served, and only balancers have its key",
      async () => {
        const { certificate, keyLine } = await setNewCertificate(project, stack);
        await command("start");
        const askAny = () =>
          Promise.any(
            bed.engines.map(({ address: host }) =>
              askSecurely(siteName, { host, port }, certificate),
            ),
          );
        await expect.poll(() => askAny().then(Boolean, String), { timeout: 30_000 }).toBe(true);
        const clients = bed.engines.map((engine) => engine.docker.bind(engine));
        expect(await groupsWith(keyLine, stack, clients)).toEqual(["balancer"]);
      },
    );

    test("rotate-key stops at another change, and its old key does not return", async () => {
      const reverted = project.read(file);
      await command("pulumi", "config", "set", "joiners", "1");
      expect(await project.refuse("rotateKey", "--stack", stack)).toContain("would also deploy");
      project.write(file, reverted);
      expect(await command("rotateKey")).toContain("every member uses the new one");
      const present = project.read(file);
      project.write(file, reverted);
      expect(await project.refuse("start", "--stack", stack)).toContain(
        "an earlier rotation has retired",
      );
      project.write(file, present);
      await project.expectNoChange(stack);
    });
  });
});
