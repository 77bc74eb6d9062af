import { expect, test } from "vitest";
import { automaticName } from "../../../../lib/naming/autonaming.ts";
import { secretType, serviceType } from "../../../../lib/naming/resourceTypes.ts";

function nameWith(naming?: object, type: string = secretType) {
  const autonaming = naming && JSON.stringify(naming);
  const context = { autonaming, project: "shop", stack: "dev" };
  return automaticName(type, "key", context);
}

test("without a pattern, a name has Pulumi's random suffix", () => {
  expect(nameWith()).toBe("key-xxxxxxx");
  const defaultForDocker = { providers: { docker: { mode: "default" } } };
  expect(nameWith({ pattern: "${stack}-${uuid}", ...defaultForDocker })).toBe("key-xxxxxxx");
});

test("the most specific pattern is filled in", () => {
  const docker = {
    pattern: "${project}-${stack}-${name}-${num(2)}",
    resources: { [serviceType]: { pattern: "${uuid}" } },
  };
  expect(nameWith({ providers: { docker } })).toBe("shop-dev-key-xx");
  expect(nameWith({ providers: { docker } }, serviceType)).toBe("x".repeat(36));
});

test("a placeholder whose value is unknown does not make the name longer", () => {
  expect(
    nameWith({ pattern: "${organization}${config.region}${constructor}${name}${hex(1)}" }),
  ).toBe("keyx");
});
