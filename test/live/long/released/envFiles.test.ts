import { containersWith } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { printingApp, testEnvFileUpgrade } from "./envFileUpgrade.ts";

const stack = "e2e-released-env";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 800_000 });

const web = { ...printingApp, app: { ...printingApp.app, release: ["true"] } };
const job = { build: "./plain", command: ["true"], envFile: "app.env", schedule: "0 3 * * *" };

testEnvFileUpgrade(project, stack, {
  config: () => ({ joiners: 0, hostAgent: false, groups: { web, job: { count: 1, app: job } } }),
  instances: async () => {
    const found = ["app", "job", "release"].map((role) => containersWith(stack, { role }, "--all"));
    return (await Promise.all(found)).flat();
  },
});
