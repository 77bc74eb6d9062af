import { describe, expect, test } from "vitest";
import { composeFile } from "../../bench/contenders/compose.ts";
import { configuration } from "../../bench/contenders/ours.ts";
import { plainCluster } from "../../bench/contenders/plainPulumi.ts";
import { stackOf } from "../../bench/contenders/terraform.ts";
import { isOfBench } from "../../bench/measure/leftovers.ts";
import { best } from "../../bench/measure/parallelism.ts";
import { rotated } from "../../bench/measure/rounds.ts";
import { parseOptions } from "../../bench/options.ts";
import { agents, configFiles } from "../../bench/support/agents.ts";
import { runChild, workIn } from "../../bench/support/child.ts";
import { composePeer, programVersion, terraformPeer } from "../../bench/support/goProgram.ts";
import type { Cluster } from "../../bench/support/place.ts";
import { planSubnet } from "../../../lib/docker/subnet.ts";
import { engineContainer } from "../../../lib/cluster/containers/description.ts";

describe("options", () => {
  test("default to 3, 20 and 100 joiners and three rounds", () => {
    expect(parseOptions([])).toMatchObject({ sizes: [3, 20, 100], rounds: 3, profile: "lan" });
    expect(parseOptions(["--large"]).sizes).toEqual([3, 20, 100, 200]);
    expect(parseOptions(["--only", "3,20", "--rounds=1", "--parallelism=4"])).toMatchObject({
      sizes: [3, 20],
      rounds: 1,
      parallelism: 4,
    });
    expect(parseOptions([]).contenders).toHaveLength(6);
    expect(parseOptions(["--contender=limit", "--contender", "ours"]).contenders).toEqual([
      "limit",
      "ours",
    ]);
  });

  test.each([
    [[], false],
    [["--rollout"], true],
    [["--everyday"], true],
    [["--everyday", "--shape=small"], false],
    [["--everyday", "--change=tag"], false],
    [["--everyday", "--change=tag", "--rollout"], true],
  ])("%j includes the rollouts: %j", (args, hasRollout) => {
    expect(parseOptions(args)).toMatchObject({ hasRollout, replicas: 20 });
  });

  test.each([
    [["--replicas", "1"]],
    [["--only", "x"]],
    [["--only", "221"]],
    [["--rounds", "0"]],
    [["--fast"]],
    [["3"]],
    [["--contender", "us"]],
    [["--profile", "slow"]],
  ])("%j is refused with what is allowed", (args) => {
    expect(() => parseOptions(args)).toThrow(/must be|The options are/);
  });
});

describe("a contender's command", () => {
  test("its children's CPU seconds are the second line of `times`", () => {
    const times = "0m0.01s 0m0.02s\n1m2.50s 0m0.25s\n";
    expect(workIn(`a\nb\n\n${times}`)).toEqual({ cpu: 62.75, output: "a\nb\n" });
    expect(workIn("")).toEqual({ cpu: 0, output: "" });
  });

  test("returns its output, and includes it in the error when it fails", async () => {
    const { output, cpu } = await runChild([process.execPath, "-e", "console.log('a b')"]);
    expect(output).toBe("a b\n");
    expect(cpu).toBeGreaterThan(0);
    const failing = runChild([process.execPath, "-e", "console.error('why'); process.exit(3)"]);
    await expect(failing).rejects.toThrow(/^node exited with 3:\nwhy/);
    await expect(runChild(["/no/such/program"])).rejects.toThrow(/^program exited with 127/);
  });
});

describe("the declared cluster", () => {
  const subnet = planSubnet("10.213.1.0/24")!;
  const cluster = (joiners: number, profile: Cluster["profile"] = "lan") => {
    return { joiners, profile, prefix: "x", subnet };
  };

  test("has the second address for the seed, and the next ones for the joiners", () => {
    const [seed, ...joiners] = agents(cluster(2));
    expect(seed).toMatchObject({ name: "x-seed", address: "10.213.1.2", isSeed: true });
    expect(joiners.map(({ address }) => address)).toEqual(["10.213.1.3", "10.213.1.4"]);
    expect(joiners[1]!.container).toMatchObject({
      command: ["joiner.json", "-node=x-joiner-2", "-bind=10.213.1.4:7946"],
      environment: ["GOMAXPROCS=1", "SERF_DATA=/var/lib/serf/x-joiner-2"],
    });
    const files = new Map(configFiles(cluster(2)));
    expect(JSON.parse(files.get("joiner.json")!)).toMatchObject({ retry_join: ["10.213.1.2"] });
  });

  test("has the same containers in a plain Pulumi program, each at its address", () => {
    const { containers } = plainCluster(cluster(2), "/configs");
    expect(Object.keys(containers)).toEqual(["10.213.1.2", "10.213.1.3", "10.213.1.4"]);
    expect(containers["10.213.1.2"]!.ports).toHaveLength(2);
    const [, joiner] = agents(cluster(1));
    expect(containers["10.213.1.3"]).toMatchObject({
      name: "x-joiner-1",
      command: joiner!.container.command,
      memory: joiner!.container.memory,
      volumes: [{ hostPath: "/configs", containerPath: "/etc/serf/config", readOnly: true }],
    });
  });

  test("has that many joiners with Compose, and with Terraform, which sets each one's name and address", () => {
    expect(composeFile(cluster(20))).toMatchObject({ services: { joiner: { scale: 20 } } });
    const declared = stackOf(cluster(20), "/configs");
    expect(declared).toMatchObject({
      resource: {
        docker_container: { joiner: { count: 20, volumes: [{ host_path: "/configs" }] } },
      },
    });
    expect(JSON.stringify(declared)).not.toContain("10.213.1.3");
  });

  test("limits its containers as ours does, with all contenders", () => {
    const ours = { memory: 128, processes: 128, securityOptions: ["no-new-privileges=true"] };
    const [seed] = agents(cluster(0));
    expect(engineContainer(seed!.container, {}).HostConfig).toMatchObject({
      ReadonlyRootfs: true,
      Memory: ours.memory * 2 ** 20,
      PidsLimit: ours.processes,
      SecurityOpt: ours.securityOptions,
    });
    expect(composeFile(cluster(1))).toMatchObject({
      services: {
        joiner: {
          image: "serf-benchmark:kept",
          read_only: true,
          mem_limit: "128m",
          memswap_limit: "128m",
          cpus: 1,
          pids_limit: ours.processes,
          security_opt: ours.securityOptions,
          stop_grace_period: "10s",
        },
      },
    });
    expect(stackOf(cluster(1), "/configs")).toMatchObject({
      resource: {
        docker_container: {
          joiner: {
            image: "serf-benchmark:kept",
            read_only: true,
            memory: ours.memory,
            memory_swap: ours.memory,
            cpu_quota: 100_000,
            security_opts: ours.securityOptions,
            stop_timeout: 10,
          },
        },
      },
    });
  });

  test("has agents of the same profile, with all contenders", () => {
    const wanted = cluster(1, "wan");
    for (const declared of [agents(wanted), composeFile(wanted), stackOf(wanted, "/configs")]) {
      expect(JSON.stringify(declared).match(/"-profile=wan"/g)).toHaveLength(2);
    }
    expect(configuration(wanted)).toContain('"serf:profile":"wan"');
  });
});

test("each round starts with another contender", () => {
  expect(rotated(["a", "b", "c"], 1)).toEqual(["b", "c", "a"]);
  expect(rotated(["a", "b", "c"], 3)).toEqual(["a", "b", "c"]);
  expect(rotated([], 1)).toEqual([]);
});

test("the best parallelism has the lowest median", () => {
  expect(
    best([
      { atOnce: 1, seconds: [5, 5] },
      { atOnce: 2, seconds: [3, 4] },
      { atOnce: 4, seconds: [1, 9] },
    ]),
  ).toBe(2);
});

test("the peers' versions come from their modules", () => {
  expect(programVersion(composePeer)).toMatch(/^v2\.\d+\.\d+$/);
  expect(programVersion(terraformPeer)).toMatch(/^v0\.0\.0-\d{14}-[0-9a-f]{12}$/);
});

describe("what the bench removes", () => {
  const stackLabels = { "serf.project": "serf", "serf.stack": "bench" };

  test.each([
    ["anything", { "serf.bench": "1" }, true],
    ["serf-bench-seed", stackLabels, true],
    ["serf-bench-joiner-7", stackLabels, true],
    ["serf-bench", stackLabels, true],
    // A container inherits the labels of the image.
    ["x-7", stackLabels, false],
    ["serf-benchmark-seed", stackLabels, false],
    ["serf-bench-seed", {}, false],
    ["serf-bench-seed", { ...stackLabels, "serf.stack": "dev" }, false],
    ["serf-dev-seed", { "serf.project": "serf", "serf.stack": "dev" }, false],
  ])("%s with %j: %j", (name, labels, expected) => {
    expect(isOfBench({ name, labels })).toBe(expected);
  });
});
