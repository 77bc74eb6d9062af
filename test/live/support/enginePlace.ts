/** What tests cannot count on if the engine is in a virtual machine, as with Docker Desktop, or on another host. */
import { randomUUID } from "node:crypto";
import { clientEngine } from "../../../lib/docker/engine.ts";
import { isEngineOnThisHost } from "../../../lib/docker/engineInfo.ts";
import { docker } from "../../support/docker.ts";
import { ask } from "./ask.ts";
import { busyboxImage } from "./baseImages.ts";
import { eventually } from "./hosts/eventually.ts";

/** A reason to skip tests that need the engine's processes, interfaces or ports to be this machine's. */
export async function whyEngineIsElsewhere(): Promise<string | undefined> {
  if (await isEngineOnThisHost(clientEngine())) return undefined;
  return "The Docker engine does not share this machine's kernel and network.";
}

/** A reason to skip tests that send requests to published ports. Docker Desktop forwards them; a remote engine does not. */
export async function whyPortsAreUnreachable(): Promise<string | undefined> {
  if ((await whyEngineIsElsewhere()) === undefined) return undefined;
  const name = `serf-e2e-probe-${randomUUID()}`;
  const serve = ["sh", "-c", `echo ${name} > /index.html && exec httpd -f -p 8000`];
  const options = ["--detach", `--name=${name}`, "--publish=127.0.0.1::8000"];
  await docker(["run", ...options, await busyboxImage(), ...serve], 120_000);
  try {
    const port = Number(/\d+$/m.exec(await docker(["port", name, "8000"]))![0]);
    const answer = () =>
      ask(port).then(
        ({ text }) => text === name || undefined,
        () => undefined,
      );
    return await eventually("An answer", 20_000, answer).then(
      () => undefined,
      () => "The ports that the Docker engine publishes are not forwarded to this machine.",
    );
  } finally {
    await docker(["rm", "--force", name], 60_000);
  }
}
