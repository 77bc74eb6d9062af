/**
 * A process that restores the group `db` in place, or only settles an earlier restore, so that a test can kill it. It
 * prints a line as it sends each request that changes something.
 *
 * Arguments: the stack, the image of the attributes' program, and for a restore the backup and the file for the previous data.
 */
import { verifyArchive } from "../../../../lib/cluster/data/backup/archive.ts";
import { restoreInPlace } from "../../../../lib/cluster/data/backup/inPlace.ts";
import { settleRestore } from "../../../../lib/cluster/data/backup/journal.ts";
import { clientEngine, type Engine } from "../../../../lib/docker/engine.ts";
import { labelsOf } from "../../../../lib/naming/labels.ts";

const [stack = "", image = "", file, previousFile = ""] = process.argv.slice(2);
const { client } = clientEngine();
const engine: Engine = {
  ...clientEngine(),
  client: {
    request: (request) => {
      if (request.method !== "GET") console.log(`change ${request.method} ${request.path}`);
      return client.request(request);
    },
    upgrade: (request) => client.upgrade(request),
    apiVersion: () => client.apiVersion(),
  },
};
const site = {
  engines: [engine] as const,
  owner: { labels: labelsOf("serf", stack, "state"), recorded: new Set<string>() },
  prefix: `serf-${stack}`,
  provideImage: () => Promise.resolve(image),
};

if (file === undefined) await settleRestore(site);
else {
  const parts = (await verifyArchive(file)).map((manifest) => ({ engine, manifest }));
  const labels = labelsOf("serf", stack);
  const replacement = { ...site, group: "db", file, previousFile, parts, labels };
  await restoreInPlace(replacement, new AbortController().signal);
}
