import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { checkHandlers } from "../../../../lib/cluster/imageChecks/handlerCheck.ts";
import { buildKitClient } from "../../../../lib/docker/client.ts";
import { listImages } from "../../../../lib/docker/inventory.ts";
import { docker } from "../../../support/docker.ts";
import { logsOf } from "../../support/agents.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { skipFor } from "../../support/describeUnless.ts";
import { fieldOf } from "../../support/inspect.ts";
import { temporaryFolder } from "../../support/stack.ts";
import { ClusterBed } from "./bed.ts";

// An image behaves in a member as it does in a plain container, whichever builder has added Serf to it.

const [image, plain] = ["serf-e2e-as-docker-own:latest", "serf-e2e-as-docker-plain"];

const program =
  "trap 'echo got signal 37; exit' 37; httpd -p 8000; while :; do sleep 1 & wait $!; done";
const dockerfile = `
RUN mkdir -p /etc/serf/handlers /work && cd /etc/serf && touch secret handlers/secret && chmod 600 secret handlers/secret \\
  && printf '\\357\\273\\277true\\r\\necho from Windows\\r\\n' > handlers/windows && chmod 755 handlers/windows \\
  && echo true > handlers/private && chmod 700 handlers/private .
ENV OWN=value
WORKDIR /work
ONBUILD COPY . /triggered
ONBUILD ENV OWN=triggered
STOPSIGNAL SIGRTMIN+3
ENTRYPOINT [""]
CMD ${JSON.stringify(["sh", "-c", program])}`;

/** What a container finds of its image. */
function observe(container: string): Promise<string> {
  const script =
    "pwd; echo $OWN; ls -d /triggered 2>&1; cd /etc/serf; stat -c '%n %a %u' secret handlers/secret handlers/private";
  return docker(["exec", container, "sh", "-c", script]);
}

async function stop(container: string) {
  await docker(["stop", container], 60_000);
  const gotSignal = (await logsOf(container)).includes("got signal 37");
  return { gotSignal, isKilled: (await fieldOf(container, "State.ExitCode")) === "137" };
}

const context = temporaryFolder();
let inDocker: { files: string; stop: Awaited<ReturnType<typeof stop>> };

beforeAll(async () => {
  writeFileSync(join(context, "Dockerfile"), `FROM ${await busyboxImage()}${dockerfile}`);
  await docker(["build", "--tag", image, context], 120_000);
  await docker(["run", "--detach", "--name", plain, image]);
  inDocker = { files: await observe(plain), stop: await stop(plain) };
});

afterAll(async () => {
  vi.unstubAllEnvs();
  await docker(["rm", "--force", plain]);
  await docker(["image", "rm", "--force", image]);
});

const config = {
  subnet: "172.31.213.0/24",
  gossipPort: 18_713,
  rpcPort: 18_714,
  hostAgent: false,
  joiners: 0,
};
const bed = new ClusterBed("e2e-as-docker", config);

test("plain Docker keeps the modes, runs no trigger and sends the signal", () => {
  expect(inDocker.files).toMatch(/^\/work\nvalue\n.*No such file.*\nsecret 600 0\n/);
  expect(inDocker.stop).toEqual({ gotSignal: true, isKilled: false });
});

test.for(["classic", "buildkit"])(
  "so does a member from the %s builder, whose handlers work or are refused",
  async (group, testContext) => {
    const usesBuildKit = group === "buildkit";
    const isMissing = usesBuildKit && (await buildKitClient(bed.engine)) === undefined;
    skipFor(testContext, isMissing ? "No docker client here has BuildKit." : undefined);
    vi.stubEnv("DOCKER_BUILDKIT", usesBuildKit ? "1" : "0");
    const member = bed.named(`${group}-1`);
    await bed.up({ groups: { [group]: { count: 1, workload: { image, port: 8000 } } } });
    expect(await observe(member)).toBe(inDocker.files);
    const names = (await listImages(bed.engine, bed.labels)).flatMap(({ names }) => names);
    expect(names.filter((name) => name.endsWith("-base"))).toEqual([]);

    const asUser = ["exec", "--user", "1234", member];
    expect(await docker([...asUser, "handle", "windows", "30"])).toBe("from Windows\n");
    const handlers = { windows: "handlers.windows", private: "handlers.private" };
    const check = {
      image: await fieldOf(member, "Image"),
      subject: group,
      handlers,
      labels: bed.labels,
    };
    await checkHandlers(bed.engine, check);
    await expect(checkHandlers(bed.engine, { ...check, user: "1234" })).rejects.toThrow(
      /changed:\n {2}- handlers.private has a file \S+ that the user 1234 may not read and run; .*\nFix/,
    );

    expect(await stop(member)).toEqual(inDocker.stop);
    await docker(["rm", member]);
  },
);
