import { afterAll, beforeAll, expect, test } from "vitest";
import { findStartErrors } from "../../../../lib/cluster/containers/startCheck.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";

const image = "serf-e2e-start-check";

const files = String.raw`
  mkdir -p /srv/folder /srv/first; cd /srv
  script() { printf "$2" > $1; chmod 755 $1; }
  script good '#!/bin/sh\ntrue\n'
  script spaced '#! /bin/sh -e\ntrue\n'
  script crlf '#!/bin/sh\r\ntrue\r\n'
  ln -s $(which env) env
  script by-env '#!/srv/env sh\ntrue\n'
  script env-crlf '#!/srv/env sh\r\ntrue\r\n'
  script option-crlf '#!/bin/sh -e\r\ntrue\r\n'
  script nested '#!/srv/good\n'
  script no-python '#!/srv/env python9\n'
  script by-plain '#!/srv/plain\n'
  script no-interpreter '#!/bin/absent\n'
  mkdir -p /usr/local/bin; cp good /usr/local/bin/off-path
  script env-off-path '#!/srv/env off-path\n'
  cp good plain; cp good first/good; chmod 644 plain first/good
  ln -s good link; ln -s absent dangling; ln -s ../srv/plain plain-link; ln -s plain-link second-link`;

beforeAll(async () => {
  await docker(["rm", "--force", image]);
  await docker(["run", "--name", image, await busyboxImage(), "sh", "-ec", files]);
  await docker(["commit", "--change", "ENV PATH=/srv/first:/srv:/bin", image, image]);
});

afterAll(async () => {
  await docker(["rm", "--force", image]);
  await docker(["image", "rm", image]);
});

const noAdditions = { files: {}, uploads: [], added: [], mounts: [] };

test.for([
  ...["true", "good", "spaced", "by-env", "nested", "link"].map(
    (program) => [program, true] as const,
  ),
  ..."absent /srv/folder plain second-link crlf env-crlf no-interpreter option-crlf no-python by-plain dangling off-path env-off-path"
    .split(" ")
    .map((program) => [program, false] as const),
])("%s passes the check if and only if Docker runs it", async ([program, runs]) => {
  const container = { setting: "web", user: undefined, environment: {}, ...noAdditions };
  const labels = { "serf.project": "serf", "serf.stack": "e2e-start-check", "serf.state": "test" };
  const errors = await findStartErrors(
    clientEngine(),
    image,
    { ...container, command: [program] },
    labels,
  );
  const hasRun = await docker(["run", "--rm", "--network=none", image, program]).then(
    () => true,
    () => false,
  );
  expect({ hasRun, passes: errors.length === 0 }).toEqual({ hasRun: runs, passes: runs });
});
