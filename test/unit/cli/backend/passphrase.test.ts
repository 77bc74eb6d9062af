import { expect, test } from "vitest";
import { passphraseError } from "../../../../cli/backend/passphrase.ts";

const variable = "PULUMI_CONFIG_PASSPHRASE";
const wrong = "constructing secrets manager: incorrect passphrase";
const unread = "unable to read PULUMI_CONFIG_PASSPHRASE_FILE: open /p:";
/** The passphrase is the one of the shell that created the stack. */
const wayToFile =
  "set PULUMI_CONFIG_PASSPHRASE, if it was set when the stack was created, or to what that file has in the clone that " +
  "created it; else put back /p, from a backup";

test.each([
  [`${unread} no such file or directory`, "/p", "a passphrase, and /p is missing", wayToFile],
  [
    `${unread} permission denied`,
    "/p",
    "a passphrase, and /p cannot be read: open /p: permission denied",
    "let this user read that file",
  ],
  [wrong, "/p", "a different passphrase from the one in /p", wayToFile],
  [
    wrong,
    variable,
    `a different passphrase from the one in ${variable}`,
    `set ${variable} as it was when the stack was created, or unset it, if it was not set then`,
  ],
])("%s (%s)", (output, source, what, way) => {
  expect(passphraseError(output, source)).toEqual({
    what: `cannot be read: it is encrypted with ${what}`,
    advice: `to continue: ${way}`,
  });
});

test("other errors of Pulumi are not passphrase errors", () => {
  expect(passphraseError("unexpected end of JSON input", "/p")).toBeUndefined();
});
