import { beforeAll, expect, test } from "vitest";
import { newKey } from "../../../../lib/serf/keyring.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { startService } from "../../support/hosts/service.ts";
import { whyHostsUnavailable } from "../../support/hosts/site.ts";
import { providePrometheus } from "../../support/prometheus.ts";
import { machines, stack } from "./machines.ts";

// examples/monitoring on a real Prometheus, with the rules' own waiting times. The tests run in order.

describeUnless(
  whyHostsUnavailable() ?? (await providePrometheus()),
  "two monitored machines",
  () => {
    const { a, b } = machines(17, { moreImages: async () => [await busyboxImage()] });
    const soon = { timeout: 300_000, interval: 3000 };
    const firing = 'ALERTS{alertstate="firing"}';
    const [joiner, worker] = [`serf-${stack}-joiner-1`, `serf-${stack}-work-1`];

    /** One label of each series that a query finds. */
    async function labelsOf(query: string, label = "alertname"): Promise<string[]> {
      const url = `http://${a.address}:9091/api/v1/query?query=${encodeURIComponent(query)}`;
      const { data } = (await (await fetch(url)).json()) as {
        data: { result: { metric: Record<string, string> }[] };
      };
      return data.result.map(({ metric }) => metric[label]!).sort();
    }

    async function expectHealthy(members: number): Promise<void> {
      await expect.poll(() => labelsOf("serf_member_ready == 1"), soon).toHaveLength(members);
      await expect.poll(() => labelsOf("ALERTS"), soon).toEqual([]);
    }

    async function deploy(joiners: number, memory: number): Promise<void> {
      const workload = {
        image: await busyboxImage(),
        command: "sleep 100000",
        joinFirst: true,
        checkCommand: ["test", "!", "-e", "/tmp/broken"],
        templates: { "/tmp/list": { source: "list.tmpl" } },
        limits: { memory },
      };
      await a.deploy({
        metrics: { port: 9746 },
        peers: [b.peer],
        maxUnavailable: 1,
        hostAgent: false,
        joiners,
        limits: { memory },
        groups: { work: { count: 1, workload } },
      });
    }

    beforeAll(async () => {
      const key = newKey();
      for (const machine of [a, b]) {
        machine.configure({});
        await machine.setKey(key);
      }
      await b.deploy({ joiners: 0, metrics: { port: 9100, address: b.address } });
      a.project.write("list.tmpl", '{{ range members "joiner" | atLeast 1 }}{{ .Name }} {{ end }}');
      await deploy(2, 128);

      const file = "examples/monitoring/prometheus.yml";
      const example = a.project.read(file);
      a.project.write(file, example.replace('"127.0.0.1:9746"', `$&, "${b.address}:9100"`));
      const command = /prometheus --config.*/.exec(example)![0].replace("127.0.0.1", a.address);
      await startService(a.host, {
        command: ["sh", "-c", `cd "$0" && exec ${command}`, a.project.dir],
        log: a.project.path("prometheus.log"),
        answers: () => labelsOf("up"),
      });
    }, 1_200_000);

    test("the metrics are on loopback unless an address is set", async () => {
      await expectHealthy(6);
      await expect(fetch(`http://${a.address}:9746/metrics`)).rejects.toThrow();
    });

    test("no alert fires during a rolling change or a scale-down, and no name changes", async () => {
      const seedId = () => a.docker("inspect", "--format={{.Id}}", `serf-${stack}-seed`);
      const first = await seedId();
      await deploy(2, 96);
      const second = await seedId();
      await deploy(1, 96);
      expect([first === second, await seedId()]).toEqual([false, second]);
      await expectHealthy(5);
      expect(await labelsOf(`count_over_time(${firing}[1h])`)).toEqual([]);
      const names = await labelsOf("count_over_time(serf_member_ready[1h])", "member");
      expect([names.length, new Set(names).size]).toEqual([6, 6]);
    });

    test("each alert fires for its failure", async () => {
      await a.docker("stop", joiner);
      await a.docker("exec", worker, "touch", "/tmp/broken");
      await b.host.cut();
      await expect
        .poll(() => labelsOf(firing), soon)
        .toEqual([
          "SerfMachineCutOff",
          "SerfMemberMissing",
          "SerfMetricsDown",
          "SerfTemplateFailing",
          "SerfWorkloadNotReady",
        ]);
      expect(await labelsOf('ALERTS{group="joiner"}')).toEqual(["SerfMemberMissing"]);
      expect(await labelsOf(`ALERTS{instance="${b.address}:9100"}`)).toEqual(["SerfMetricsDown"]);
    });

    test("all alerts clear without an `up`, also after a reboot", async () => {
      await a.docker("start", joiner);
      await a.docker("exec", worker, "rm", "/tmp/broken");
      await b.reboot();
      await expectHealthy(5);
    });
  },
);
