import { defineConfig } from "vitest/config";

/** Each file has names, ports and subnets of its own, so that two can run at the same time. */
const quick = { testTimeout: 300_000, hookTimeout: 300_000 };

/** Without these, a mistake in a unit test would reach the containers of this machine's engine. */
const noEngine = {
  DOCKER_HOST: "unix:///nonexistent/docker.sock",
  DOCKER_CONTEXT: "",
  DOCKER_CONFIG: "/nonexistent",
};

/** Tests of the whole program take a second, but many seconds on a busy machine. */
const busy = { testTimeout: 60_000, hookTimeout: 60_000 };

/** Tests of failures and recovery, which wait for minutes. They measure times, so their files run one after the other. */
const long = { fileParallelism: false, testTimeout: 900_000, hookTimeout: 600_000 };

export default defineConfig({
  test: {
    silent: "passed-only",
    // By default one core is left free, which is half of a small machine.
    maxWorkers: "100%",
    projects: [
      {
        test: {
          name: "unit",
          include: ["test/unit/**/*.test.ts"],
          env: noEngine,
          ...busy,
          isolate: false,
          setupFiles: "test/unit/support/eachFile.ts",
        },
      },
      { test: { name: "go", include: ["test/go/**/*.test.ts"], testTimeout: 900_000 } },
      { test: { name: "quick", include: ["test/live/quick/**/*.test.ts"], ...quick } },
      { test: { name: "engine", include: ["test/live/engine/**/*.test.ts"], ...quick } },
      { test: { name: "long", include: ["test/live/long/**/*.test.ts"], ...long } },
      { test: { name: "swarm", include: ["test/live/swarm/**/*.test.ts"], ...long } },
    ],
  },
});
