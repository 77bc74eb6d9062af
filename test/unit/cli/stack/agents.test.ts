import { expect, test } from "vitest";
import { openAgent } from "../../../../cli/stack/agents.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";

test("an engine that does not answer is named, with the setting that chose it", async () => {
  await expect(openAgent(clientEngine(), "dev")).rejects.toThrow(
    "DOCKER_HOST is unix:///nonexistent/docker.sock, but no Docker engine answers there",
  );
});
