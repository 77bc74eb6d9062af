/** All rules, in the order of the documentation. */
import { encryption } from "./encryption.ts";
import { hardening } from "./hardening.ts";
import { images } from "./images.ts";
import { isolation } from "./isolation.ts";
import { labels } from "./rule.ts";
import { protection, memberLimit, neighbourTable } from "./stack.ts";
import { derivedSecrets, plainSecrets, unknownEnvironment } from "./secrets.ts";

export const resourceRules = [...hardening, ...isolation, plainSecrets, unknownEnvironment, labels];

export const stackRules = [
  ...[images, derivedSecrets, encryption, memberLimit, neighbourTable, protection],
];
