import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { expect, test } from "vitest";
import { authHeader, loginFor, withLogin } from "../../../../../lib/docker/images/logins.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

const login = (address: string) => ({ address, username: "me", password: "sesame" });

test.each([
  ["registry.example/team/web:1", "https://registry.example"],
  ["localhost:5000/web", "localhost:5000"],
  ["team/web:1", "registry-1.docker.io"],
  ["postgres", "https://index.docker.io/v1/"],
])("the login for %s is that to %s", (image, address) => {
  const logins = [login("other.example"), login(address)];
  expect(loginFor(image, logins)).toBe(logins[1]);
  expect(loginFor(image, [logins[0]!])).toBeUndefined();
});

test("the file with the login is gone after a failure too", async () => {
  let folder = "";
  const failing = withLogin(login("registry.example"), (options) => {
    folder = options[1]!;
    expect(existsSync(folder)).toBe(true);
    return Promise.reject(new Error("pull access denied"));
  });
  await expect(failing).rejects.toThrow("pull access denied");
  expect(existsSync(folder)).toBe(false);
});

test("the docker client gets a login in a file that is gone afterwards", async () => {
  const folder = await withLogin(login("registry.example"), ([, folder]) => {
    const { auths } = JSON.parse(readFileSync(join(folder!, "config.json"), "utf8")) as {
      readonly auths: Record<string, { readonly auth: string }>;
    };
    const { auth } = auths["registry.example"]!;
    expect(Buffer.from(auth, "base64").toString()).toBe("me:sesame");
    return Promise.resolve(folder!);
  });
  expect(existsSync(folder)).toBe(false);
  expect(await withLogin(undefined, (options) => Promise.resolve(options))).toEqual([]);
});

/** What the engine is sent for an image, with this configuration of the client and a helper `vault` that runs a script. */
async function sent(image: string, config: object, helper = "exit 1"): Promise<unknown> {
  const folder = temporaryFolder();
  writeFileSync(join(folder, "config.json"), JSON.stringify(config));
  writeFileSync(join(folder, "docker-credential-vault"), `#!/bin/sh\n${helper}\n`, { mode: 0o755 });
  process.env["DOCKER_CONFIG"] = folder;
  process.env["PATH"] = [folder, process.env["PATH"]].join(delimiter);
  const header = (await authHeader(image))["x-registry-auth"];
  return header && JSON.parse(Buffer.from(header, "base64url").toString());
}

test("the engine gets the client's login to the image's registry, and no other", async () => {
  const auths = { "https://registry.example": { auth: btoa("me:open:sesame") } };
  expect(await sent("registry.example/web", { auths })).toEqual({
    username: "me",
    password: "open:sesame",
    serveraddress: "registry.example",
  });
  expect(await sent("other.example/web", { auths })).toBeUndefined();
  expect(await sent("postgres", { auths })).toBeUndefined();
});

test("a credential helper is asked for the registry", async () => {
  const helper = `printf '{"Username":"<token>","Secret":"for %s"}' "$(cat)"`;
  const serveraddress = "https://index.docker.io/v1/";
  expect(await sent("team/web", { credsStore: "vault" }, helper)).toEqual({
    identitytoken: `for ${serveraddress}`,
    serveraddress,
  });
  const credHelpers = { "registry.example": "vault" };
  expect(
    await sent("registry.example/web", { credHelpers, credsStore: "gone" }, helper),
  ).toMatchObject({
    identitytoken: "for registry.example",
  });
});

test.each(["vault", "gone"])("the failing helper %s is treated as no login", async (credsStore) => {
  expect(await sent("postgres", { credsStore })).toBeUndefined();
});
