import { expect, test } from "vitest";
import { claimGossipPort } from "../../../../../components/planning/checks/portClaims.ts";
import { offlineEngine } from "../../../../../lib/cluster/preflight/offline.ts";
import { selectEngines } from "../../../../../lib/settings/settings.ts";

test("two clusters in a program cannot share a port on one engine", () => {
  const run = {};
  const declare = (name: string, gossipPort: string, host?: string) => {
    const configuration = { values: { gossipPort }, isSecret: () => false, fileErrors: [] };
    const engines = selectEngines(host === undefined ? {} : { dockerHost: host });
    claimGossipPort({ configuration, engines, resourcePrefix: `${name}-` }, 7946, run);
  };
  declare("one", "7946");
  declare("elsewhere", "7946", "tcp://there.example:2375");
  declare("chosen", "auto");
  // A preview cannot distinguish machines that do not exist yet.
  declare("east", "7946", offlineEngine);
  declare("west", "7946", offlineEngine);
  expect(() => declare("two", "7946")).toThrow(
    "gossipPort is 7946, but the cluster one of this program has that port on the same engine; choose another one.",
  );
});
