import { expect, test } from "vitest";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { withContainer } from "../../../../lib/docker/temporary.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";

test("a temporary container leaves no anonymous volume, which no destroy would find", async () => {
  const spec = { Image: await busyboxImage(), Labels: {}, Volumes: { "/data": {} } };
  const volume = await withContainer(clientEngine(), spec, async (container) =>
    (await docker(["inspect", "--format={{range .Mounts}}{{.Name}}{{end}}", container])).trim(),
  );
  expect(volume).toMatch(/^[0-9a-f]{64}$/);
  expect(await docker(["volume", "ls", "--quiet"])).not.toContain(volume);
});
