import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { describeUnless } from "../support/describeUnless.ts";
import { whyHostsUnavailable } from "../support/hosts/site.ts";
import { projectWith } from "../support/stack.ts";
import { BedStack, bedOf } from "./bedStack.ts";

const app = { build: "examples/web", port: 8000, check: "/", stopTimeout: 5 };

const worker = { build: "examples/web", volumes: { data: "/data" } };

/** Settings common to all stacks here. */
const common = { convergenceTimeout: 120, joiners: 0 };
const balancer = { port: 8080 };

const bed = bedOf({ engines: 2, managers: 1 });

/** Twenty responses through a stack's balancer, wherever it runs. */
async function answers(stack: string, place = "127.0.0.1:8080"): Promise<string[]> {
  const balancer = `serf-${stack}-balancer-1`;
  const ask = `for i in $(seq 20); do wget -qO- http://${place}/; done`;
  const texts = await Promise.all(
    bed.engines.map((engine) => engine.docker(["exec", balancer, "sh", "-c", ask]).catch(() => "")),
  );
  return [...new Set(texts.join("").split("\n").filter(Boolean))].sort();
}

/** The container of a stack's worker on each engine; empty where it does not run. */
async function workers(stack: string): Promise<string[]> {
  const member = `label=serf.member=serf-${stack}-archive-1`;
  const list = ["ps", "--quiet", "--filter", "label=serf.role=app", "--filter", member];
  return await Promise.all(bed.engines.map(async (engine) => (await engine.docker(list)).trim()));
}

/** Waits until both instances respond. */
async function bothAnswer(stack: string, greeting: string): Promise<void> {
  await expect
    .poll(() => answers(stack), { timeout: 180_000, interval: 1000 })
    .toEqual([`${greeting} from web-1`, `${greeting} from web-2`]);
}

describeUnless(whyHostsUnavailable(), "an app", () => {
  describe("on one engine", () => {
    const stack = "e2e-one-host";
    const project = projectWith({}, { timeout: 900_000 });
    const onBed = new BedStack(bed, project, stack);

    // The next stack has the same engines and ports.
    afterAll(() => project.succeed("stop", "--yes", "--stack", stack));

    test("recovers automatically after a host reboot and after a power failure", async () => {
      const { manager } = bed;
      project.configure(stack, {
        ...common,
        balancer,
        dockerHost: manager.dockerHost,
        // The Swarm has the default one.
        hostAgentPort: 17_946,
        groups: { web: { count: 2, app } },
      });
      await project.succeed("start", "--stack", stack);
      await bothAnswer(stack, "Hello");
      await manager.restart();
      await bothAnswer(stack, "Hello");
      await manager.host.kill();
      await manager.restart();
      await bothAnswer(stack, "Hello");
      await onBed.expectNoChange();
    });

    test("keeps its data when a second engine is added", async () => {
      const groups = { web: { count: 1, app }, archive: { count: 1, app: worker } };
      const one = { dockerHost: bed.manager.dockerHost, hostAgentPort: 17_946 };
      project.configure(stack, { ...common, ...one, groups });
      await project.succeed("start", "--stack", stack);
      const inWorker = async (...args: string[]) => {
        const [id] = await workers(stack);
        return await bed.manager.docker(["exec", "--user", "root", id!, ...args]);
      };
      await inWorker("sh", "-c", "echo kept > /data/file");
      // The second one would get the worker, if that were new.
      const place = { ...bed.registrySettings, engines: bed.engineSettings };
      project.configure(stack, { ...common, ...place, groups });
      await project.succeed("start", "--stack", stack);
      expect(await inWorker("cat", "/data/file")).toBe("kept\n");
      await onBed.expectNoChange();
    });
  });

  // The balancer is on one of them, and reaches the other over the cluster's network.
  describe("on several engines", () => {
    const stack = "e2e-spread-apps";
    const project = projectWith({}, { timeout: 900_000 });
    const onBed = new BedStack(bed, project, stack);

    beforeAll(async () => {
      configure();
      await project.succeed("start", "--stack", stack);
    });

    /**
     * @param names of the engines, in their order.
     * @param archive a worker with data. Default: there is none.
     * @param web further settings of that app.
     */
    function configure(
      names = ["a", "b"],
      archive?: Readonly<Record<string, unknown>>,
      web: object = {},
    ): void {
      project.configure(stack, {
        ...common,
        balancer,
        engines: names.map((name, index) => ({
          name,
          host: bed.engines[index]!.dockerHost,
          labels: { disk: ["small", "large"][index]! },
        })),
        ...bed.registrySettings,
        startAfterPowerLoss: true,
        groups: {
          ...(archive && { archive: { count: 1, app: worker, ...archive } }),
          web: { count: 2, app: { ...app, ...web } },
        },
      });
    }

    test("is served from both", async () => {
      expect(await answers(stack)).toEqual(["Hello from web-1", "Hello from web-2"]);
      const member = '{{.Label "serf.member"}}';
      const instances = ["ps", "--filter", "label=serf.role=app", "--format", member];
      const places = await Promise.all(bed.engines.map((engine) => engine.docker(instances)));
      expect(places.map((place) => place.trim().split("\n"))).toEqual([
        [expect.stringMatching(/web-\d$/)],
        [expect.stringMatching(/web-\d$/)],
      ]);
    });

    test("changes on both, and rolls back to the previous version on both", async () => {
      const label = ["--format", '{{.Label "serf.app"}}'];
      const images = async () => {
        const list = ["ps", "--filter", "label=serf.role=app", ...label];
        return await Promise.all(bed.engines.map((engine) => engine.docker(list)));
      };
      const previous = await images();
      project.write(
        "examples/web/serve",
        project.read("examples/web/serve").replace("Hello", "Hi"),
      );
      await project.succeed("start", "--stack", stack);
      expect(await images()).not.toEqual(previous);
      expect(await answers(stack)).toEqual(["Hi from web-1", "Hi from web-2"]);
      await project.succeed("rollback", "--stack", stack);
      expect(await images()).toEqual(previous);
      expect(await answers(stack)).toEqual(["Hello from web-1", "Hello from web-2"]);
    });

    const checked = { checkCommand: ["test", "!", "-e", "/www/broken"] };

    test("sends no requests to an instance on either engine that fails its health command", async () => {
      // This `up` also ends the rollback, and adds the worker for the next test.
      configure(["a", "b"], { on: { disk: "large" } }, checked);
      await project.succeed("start", "--stack", stack);
      await bothAnswer(stack, "Hi");
      for (const engine of bed.engines) {
        const list = [
          "ps",
          "--quiet",
          "--filter",
          "label=serf.role=app",
          "--filter",
          "label=serf.group=web",
        ];
        const id = (await engine.docker(list)).trim();
        const name = (await engine.docker(["exec", id, "hostname"])).trim();
        const others = ["web-1", "web-2"].filter((other) => other !== name);
        const expected = others.map((other) => `Hi from ${other}`);
        await engine.docker(["exec", id, "touch", "/www/broken"]);
        const soon = { timeout: 90_000, interval: 1000 };
        await expect.poll(() => answers(stack), soon).toEqual(expected);
        await expect.poll(() => answers(stack, "web:8000"), soon).toEqual(expected);
        await engine.docker(["exec", id, "rm", "/www/broken"]);
        await bothAnswer(stack, "Hi");
      }
    });

    test("stops on a removed engine before it starts on another", async () => {
      configure(["a"], {}, checked);
      expect(await project.refuse("start", "--stack", stack)).toMatch(
        /without its data in \/data, .* on the engine b/,
      );
      configure(
        ["a"],
        {
          app: { ...worker, detachedVolumes: { "data@b": "/data" } },
        },
        checked,
      );
      const seen = new Set<string>();
      const until = new AbortController();
      const watch = (async () => {
        while (!until.signal.aborted)
          seen.add((await workers(stack)).map((id) => (id === "" ? "-" : "x")).join(""));
      })();
      await project.succeed("start", "--stack", stack).finally(() => until.abort());
      await watch;
      expect([...seen].filter((value) => value !== "--")).toEqual(["-x", "x-"]);
      configure();
      await project.succeed("start", "--stack", stack);
      await bothAnswer(stack, "Hi");
    });

    const containers = async () =>
      (await Promise.all(bed.engines.map((engine) => engine.docker(["ps", "--all", "--quiet"]))))
        .flatMap((list) => list.trim().split("\n"))
        .sort();

    // Docker does not always start all containers of such a network again: https://github.com/moby/moby/issues/32607.
    test("recovers automatically after a reboot of all hosts and after a power failure", async () => {
      const before = await containers();
      for (let losses = 0; losses <= 2; losses++) {
        if (losses > 0) await Promise.all(bed.engines.map((engine) => engine.host.kill()));
        await Promise.all(bed.engines.map((engine) => engine.restart()));
        // Docker itself looks for the network's other hosts once a minute.
        await onBed.becomes({ seed: 1, host: 2, web: 2, balancer: 1 }, 180);
        await bothAnswer(stack, "Hi");
        expect(await containers()).toEqual(before);
      }
      await onBed.expectNoChange();
    });
  });
});
