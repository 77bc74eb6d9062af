import { expect, test } from "vitest";
import { appSettings } from "../../../../../../lib/settings/apps/app.ts";
import { SettingsReader } from "../../../../../../lib/settings/values/reader.ts";
import { randomNumbers } from "../../../../../support/random.ts";
import { errorLike } from "../../../../support/settings.ts";

function read(host: unknown) {
  const reader = new SettingsReader({ host });
  return { value: appSettings.host.read(reader, "host"), errors: reader.errors };
}

test("one name is a string, and several are a list without duplicates", () => {
  expect(read("Shop.example").value).toBe("shop.example");
  expect(read(["a.example"]).value).toBe("a.example");
  expect(read(["a.example", "A.example", "*.b.example"]).value).toEqual([
    "a.example",
    "*.b.example",
  ]);
});

test("a name is accepted if each of its parts is, alone and in a list", () => {
  const next = randomNumbers(1);
  const random = (limit: number) => Math.floor(next() * limit);
  const letters = "aZ0-._* /";
  const isPart = (part: string) => /^[aZ0-]+$/.test(part) && !/^-|-$/.test(part);
  let accepted = 0;
  for (let round = 0; round < 5000; round++) {
    const name = Array.from({ length: 1 + random(5) }, () => letters[random(letters.length)]).join(
      "",
    );
    const parts = name.split(".");
    const isName = (parts[0] === "*" && parts.length > 1 ? parts.slice(1) : parts).every(isPart);
    accepted += Number(isName);
    const alone = read(name);
    expect([name, alone.value]).toEqual([name, isName ? name.toLowerCase() : undefined]);
    expect(alone.errors).toHaveLength(isName ? 0 : 1);
    const { value, errors } = read(["first.example", name]);
    expect(value).toEqual(isName ? ["first.example", name.toLowerCase()] : "first.example");
    const refusal = errorLike(`host[1] must be a host name…, but is ${JSON.stringify(name)}`);
    if (!isName) expect(errors.join()).toMatch(refusal);
  }
  expect(accepted).toBeGreaterThan(500);
});
