import { projectWith } from "../../support/stack.ts";
import { testPromises } from "./promise.ts";

const stack = "e2e-promise";

testPromises(projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 }), stack, () => ({
  settings: {},
}));
