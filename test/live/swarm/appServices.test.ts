import type { Status } from "../../../cli/status/types.ts";
import { beforeAll, expect, test } from "vitest";
import { busyboxImage } from "../support/baseImages.ts";
import { describeUnless } from "../support/describeUnless.ts";
import { whyHostsUnavailable } from "../support/hosts/site.ts";
import { Load } from "../support/load.ts";
import { stackOnBed } from "./bedStack.ts";

// An app that is a service of a Swarm of two engines, each with a balancer. The tests run in order.

const stack = "e2e-app-services";
const port = 8080;

describeUnless(whyHostsUnavailable(), "an app of a stack of services", () => {
  const { bed, project, onBed } = stackOnBed(stack, { engines: 2, managers: 1 });

  const start = () => project.succeed("start", "--stack", stack);

  beforeAll(async () => {
    configure(2);
    console.log(await start());
  });

  function configure(count: number, app: object = {}, more: object = {}, isBalanced = true): void {
    const site = {
      build: "examples/web",
      port: 8000,
      check: "/",
      stopTimeout: 5,
      startTimeout: 30,
    };
    project.configure(stack, {
      ...bed.serviceSettings,
      joiners: 0,
      ...(count > 0 && {
        groups: { web: { count, app: { ...site, ...app } }, ...more },
        ...(isBalanced && { balancer: { port, address: "0.0.0.0" } }),
      }),
    });
  }

  const urls = () => bed.engines.map(({ address }) => `http://${address}:${port}/`);

  /** Each node's responses to ten requests. */
  async function answers(places = urls()): Promise<string[][]> {
    return await Promise.all(
      places.map(async (url) => {
        const texts = new Set<string>();
        for (let sent = 0; sent < 10; sent++) {
          const answer = await fetch(url, { signal: AbortSignal.timeout(5000) });
          texts.add((await answer.text()).trim());
        }
        return [...texts].sort();
      }),
    );
  }

  /** Runs the action while each node is under load, and expects no failed requests. */
  async function underLoad(work: () => Promise<unknown>): Promise<void> {
    const loads = urls().map((url) => new Load(url));
    try {
      await Promise.all(loads.map((load) => load.reach(50)));
      await work();
    } finally {
      const served = await Promise.all(loads.map((load) => load.end()));
      expect(served.map(({ failures }) => failures)).toEqual(urls().map(() => ({})));
    }
  }

  /** The containers of the app's service. Those of a removed service may still be stopping when `up` returns. */
  async function instances() {
    const services = ["service", "ls", "--format", "{{.Name}}", "--filter", "label=serf.role=app"];
    const name = (await bed.manager.docker(services)).trim();
    const list = ["ps", "--quiet", "--filter", `label=com.docker.swarm.service.name=${name}`];
    const found = await Promise.all(
      bed.engines.map(async (engine) =>
        (await engine.docker(list))
          .split("\n")
          .filter(Boolean)
          .map((id) => ({ engine, id })),
      ),
    );
    return found.flat();
  }

  const helloFrom = (greeting: string, count: number) =>
    Array.from({ length: count }, (_, index) => `${greeting} from web-${index + 1}`);
  const onAll = (texts: readonly string[]) => bed.engines.map(() => texts);

  test("each node sends requests to all instances", async () => {
    expect(await answers()).toEqual(onAll(helloFrom("Hello", 2)));
    expect(await project.succeed("status", "--stack", stack)).toMatch(/web.*2/);
    const status = await project.succeed("status", "--stack", stack, "--json");
    const { members } = JSON.parse(status) as Status;
    expect(new Set(members.map(({ host }) => host)).size).toBe(bed.engines.length);
  });

  test("a second preview changes nothing, also after a refresh", async () => {
    await onBed.expectNothingDiffers();
  });

  test.each([
    ["another version with more instances", 3],
    ["fewer instances", 2],
  ])("%s without a failed request", async (_, count) => {
    const files = { "/etc/own/Dockerfile": "examples/web/Dockerfile" };
    configure(count, { environment: { GREETING: "Hi" }, files });
    await underLoad(start);
    expect(await answers()).toEqual(onAll(helloFrom("Hi", count)));
  });

  test("has files of the project", async () => {
    const contents = await Promise.all(
      (await instances()).map(({ engine, id }) =>
        engine.docker(["exec", id, "cat", "/etc/own/Dockerfile"]),
      ),
    );
    expect(contents).toEqual(bed.engines.map(() => project.read("examples/web/Dockerfile")));
  });

  test("the old version keeps running if the new one does not start", async () => {
    configure(2, { user: "77777" });
    await underLoad(async () => {
      expect(await project.refuse("start", "--stack", stack)).toContain(
        "groups.web.app: the new version does not run, and the previous one",
      );
    });
    expect(await answers()).toEqual(onAll(helloFrom("Hi", 2)));

    // The balancers use the path too, and would consider all instances down.
    configure(2, { check: "/missing", startTimeout: 3 });
    await underLoad(async () => {
      expect(await project.refuse("start", "--stack", stack)).toContain(
        "answers with 404 Not Found",
      );
    });
    // The failed version passes the previous check, so it must be stopped to get no requests.
    await expect.poll(() => answers(), { timeout: 30_000 }).toEqual(onAll(helloFrom("Hi", 2)));

    configure(2);
    await start();
    expect(await answers()).toEqual(onAll(helloFrom("Hello", 2)));
    await onBed.expectNoChange();
  });

  test("an `up` without a change fails while the app is down", async () => {
    const running = await instances();
    const inEach = (command: string) =>
      Promise.all(running.map(({ engine, id }) => engine.docker([command, id])));
    await inEach("pause");
    try {
      // The `up` asks the balancers, which need three timed-out checks to notice.
      const statusOf = async (url: string) =>
        (await fetch(url, { signal: AbortSignal.timeout(1000) })).status;
      await expect
        .poll(() => Promise.all(urls().map(statusOf)), { timeout: 30_000 })
        .toEqual(urls().map(() => 503));
      expect(await project.refuse("start", "--stack", stack)).toMatch(
        /these are down:\s+groups\.web\.app/,
      );
    } finally {
      await inEach("unpause");
    }
  });

  test("recovers automatically if a killed `up` created a service that is not in the state", async () => {
    const docker = (...args: string[]) => bed.manager.docker(args);
    const list = ["service", "ls", "--quiet", "--filter", "label=serf.role=app"];
    const own = (await docker(...list)).trim();
    const { Labels, TaskTemplate } = JSON.parse(
      await docker("service", "inspect", "--format", "{{json .Spec}}", own),
    ) as { Labels: Record<string, string>; TaskTemplate: { ContainerSpec: { Image: string } } };
    const labels = Object.entries(Labels).flatMap((item) => ["--label", item.join("=")]);
    await docker("service", "create", "--detach", ...labels, TaskTemplate.ContainerSpec.Image);
    expect(await project.succeed("preview", "--stack", stack)).toMatch(
      /the state does not have. The next `up` removes service /,
    );
    await start();
    expect((await docker(...list)).trim()).toBe(own);
    expect(await answers()).toEqual(onAll(helloFrom("Hello", 2)));
  });

  test("the instances of a lost node are started on the other", async () => {
    const lost = bed.engines[1]!;
    await lost.host.kill();
    const [both, patience] = [helloFrom("Hello", 2), { timeout: 90_000, interval: 1000 }];
    await expect.poll(() => answers(urls().slice(0, 1)), patience).toEqual([both]);
    await lost.restart();
    await expect.poll(() => answers(), patience).toEqual(onAll(both));
  });

  test("a user-managed container gets requests from each node", async () => {
    const image = await bed.publish(await busyboxImage(), "own");
    configure(2, {}, { own: { count: 1, app: { container: "own", port: 80, path: "/hostname" } } });
    await start();
    const network = ["--network", `serf-${stack}`, "--network-alias", "own"];
    const serve = ["busybox", "httpd", "-f", "-p", "80", "-h", "/etc"];
    const run = ["run", "--detach", "--name=own", "--hostname=own", ...network, image, ...serve];
    await bed.engines[1]!.docker(run);
    for (const url of urls()) {
      const ask = async () => (await (await fetch(`${url}hostname`)).text()).trim();
      await expect.poll(ask, { timeout: 30_000 }).toBe("own");
    }
    await bed.engines[1]!.docker(["rm", "--force", "own"]);
  });

  test("an app's health check also runs without a balancer", async () => {
    configure(1, { check: "/missing", startTimeout: 3 }, {}, false);
    expect(await project.refuse("start", "--stack", stack)).toMatch(
      /the previous one was not stopped\. \S+ answers with 404 Not Found\. Fix the setting/,
    );
    configure(1, {}, {}, false);
    await start();
  });

  test("a removed app leaves nothing behind", async () => {
    configure(0);
    await start();
    const services = await bed.manager.docker(["service", "ls", "--format", "{{.Name}}"]);
    expect(services.trim().split("\n").sort()).toEqual([
      `serf-${stack}-host`,
      `serf-${stack}-seed`,
    ]);
    await onBed.becomes({ seed: 1, host: 2 }, 60);
  });
});
