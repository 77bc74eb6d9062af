import { expect, test } from "vitest";
import { UserError } from "../../../../../lib/system/errors.ts";
import { registryFailure, warnOrRefuse } from "../../../../../lib/docker/images/registryFailure.ts";
import { randomNumbers } from "../../../../support/random.ts";

const manifest = (repository: string) => `https://${repository}/manifests/latest`;

/** What engines with either image store say, for a repository. */
const answers = (repository: string) =>
  [
    ["unauthorized", `Head "${manifest(repository)}": no basic auth credentials`],
    ["unauthorized", `Head "${manifest(repository)}": unauthorized`],
    ["unauthorized", "errors:\ndenied: requested access to the resource is denied\nunauthorized"],
    ["unauthorized", `pull access denied for ${repository}, repository does not exist`],
    [
      "unauthorized",
      `unexpected status from HEAD request to ${manifest(repository)}: 403 Forbidden`,
    ],
    ["unauthorized", "error parsing HTTP 403 response body: unexpected end of JSON input"],
    ["rate limited", "toomanyrequests: You have reached your pull rate limit."],
    [
      "rate limited",
      `unexpected status from HEAD request to ${manifest(repository)}: 429 Too Many Requests`,
    ],
    ["rate limited", "error parsing HTTP 429 response body: invalid character '<'"],
    [
      "unavailable",
      `Get "${manifest(repository)}": dial tcp 192.0.2.1:429: connect: connection refused`,
    ],
    [
      "unavailable",
      `Get "${manifest(repository)}": dial tcp 192.0.2.1:401: connect: permission denied`,
    ],
    // A proxy of an isolated network.
    ["unavailable", `Get "${manifest(repository)}": Forbidden`],
    ["unavailable", "received unexpected HTTP status: 503 Service Unavailable"],
    ["unavailable", `manifest for ${repository}:latest not found: manifest unknown`],
    ["unavailable", "did not answer in time"],
  ] as const;

test("a refusal is told from other failures, whatever the image is called", () => {
  const random = randomNumbers(1);
  const words = ["denied", "unauthorized", "toomanyrequests", "401", "429", "shop"];
  const word = () => words[Math.floor(random() * words.length)]!;
  for (let round = 0; round < 50; round++) {
    for (const [kind, reason] of answers(`${word()}.example:429/${word()}/${word()}`)) {
      expect(registryFailure(reason).kind, reason).toBe(kind);
    }
  }
});

const input = { setting: "groups.web.app.image", image: "shop:1" };

test.each([
  ["unauthorized", "docker login"],
  ["rate limited", "Try again later"],
  ["download failed", "could not be pulled"],
] as const)("%s is an error", (kind, advice) => {
  const refuse = () => warnOrRefuse(input, { kind, reason: "no" });
  expect(refuse).toThrow(UserError);
  expect(refuse).toThrow(new RegExp(`^groups.web.app.image is shop:1, .*${advice}`));
});

test("anything else is a warning on one line", () => {
  expect(warnOrRefuse(input, { kind: "unavailable", reason: "one\n\u001b[2Jtwo" })).toMatch(
    /^groups.web.app.image is shop:1, .*one\\n\\u001b\[2Jtwo.*outdated\.$/,
  );
});
