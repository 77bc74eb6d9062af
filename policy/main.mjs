// The SDK compiles the TypeScript that it loads with a compiler too old for this project. Node.js runs this file's
// imports directly.
import { PolicyPack } from "@pulumi/policy";
import { policiesOf } from "./pack.ts";
import { resourceRules, stackRules } from "./rules/all.ts";

/** A rule is mandatory unless it or a stack's settings in `config` say otherwise. */
new PolicyPack("serf", {
  enforcementLevel: "mandatory",
  policies: policiesOf(resourceRules, stackRules),
});
