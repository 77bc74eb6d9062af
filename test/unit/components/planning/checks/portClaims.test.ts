import * as pulumi from "@pulumi/pulumi";
import { expect, test } from "vitest";
import { claimGossipPort } from "../../../../../components/planning/checks/portClaims.ts";
import { offlineEngine } from "../../../../../lib/cluster/preflight/offline.ts";
import { selectEngines } from "../../../../../lib/settings/settings.ts";
import { declare } from "../../../support/mocks.ts";

test("two clusters in a program cannot share a port on one engine", async () => {
  expect.assertions(1);
  const claim = (name: string, gossipPort: string, host?: string) => {
    const configuration = { values: { gossipPort }, isSecret: () => false, fileErrors: [] };
    const engines = selectEngines(host === undefined ? {} : { dockerHost: host });
    claimGossipPort({ configuration, engines, resourcePrefix: `${name}-` }, 7946);
  };
  const program = () => {
    claim("one", "7946");
    claim("elsewhere", "7946", "tcp://there.example:2375");
    claim("chosen", "auto");
    // A preview cannot distinguish machines that do not exist yet.
    claim("east", "7946", offlineEngine);
    claim("west", "7946", offlineEngine);
    expect(() => claim("two", "7946")).toThrow(
      "gossipPort is 7946, but the cluster one of this program has that port on the same engine; choose another one.",
    );
    return Promise.resolve();
  };
  await declare(() => pulumi.runtime.runInPulumiStack(program));
});
