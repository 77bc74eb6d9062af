/** A Pulumi program that writes what the functions in `pulumiInternals.ts` answer to `answers.json`. */
import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { setTimeout } from "node:timers/promises";
import * as internals from "../../../../components/runtime/pulumiInternals.ts";
import { unknownString } from "../../../../lib/naming/resourceTypes.ts";

const type = "contract:index:Part";

class Part extends pulumi.ComponentResource {
  constructor(name: string, options: pulumi.ComponentResourceOptions = {}) {
    super(type, name, {}, options);
    this.registerOutputs({ plain: name, hidden: pulumi.secret(name) });
  }
}

const stackName = [pulumi.getOrganization(), pulumi.getProject(), pulumi.getStack()].join("/");
const state = await internals.readStackResources(stackName);
const isSecondPreview = pulumi.runtime.isDryRun() && state.length > 0;

const registered: internals.Registration[] = [];
internals.interceptRegistrations(async (resource, register) => {
  await register();
  registered.push(resource);
});

const host = `unix://${resolve("engine.sock")}`;
const provider = new docker.Provider("provider", {
  host,
  sshOpts: ["-i", "key"],
  registryAuth: [
    { address: "one.example", username: "team", password: pulumi.secret("sesame") },
    { address: "two.example", authDisabled: true },
  ],
});

// A custom resource that needs no plugin. A preview does not know a new one's ID.
const source = new pulumi.Stash("source", { input: 1 }, { deleteBeforeReplace: true });
const id = source.id.apply(() => "id");
new Part("dependent", { dependsOn: [internals.sourcesOf(id)] });
new Part("awaiting", { dependsOn: [internals.promised(Promise.resolve([source]))] });

const plain = new Part("plain");
const renamed = new Part("renamed", {
  parent: plain,
  aliases: [{ name: "previous" }, { parent: pulumi.rootStackResource }],
});

/** These resources would stop a destroy, so only a preview declares them. */
async function inheritedOptions() {
  const parent = new Part("parent", { protect: true, retainOnDelete: true });
  const child = new Part("child", { parent });
  const grandchild = new Part("grandchild", { parent: child });
  const exempt = new Part("exempt", { parent, protect: false });
  const inheritsRetention = async (name: string, parent: Part) => {
    const options = internals.withInheritedOptions(type, { parent });
    await internals.isKnown(new Part(name, options).urn);
    return options.retainOnDelete ?? false;
  };
  return {
    isProtected: {
      parent: internals.isProtected(parent),
      grandchild: internals.isProtected(grandchild),
      exempt: internals.isProtected(exempt),
      plain: internals.isProtected(plain),
    },
    isRetained: {
      grandchild: await inheritsRetention("retained", child),
      plain: await inheritsRetention("deleted", plain),
    },
  };
}

// The test sets these variables.
if (!process.env["CONTRACT_REMOVES"]) new pulumi.Stash("removable", { input: 1 });
if (process.env["CONTRACT_FAILS"]) {
  internals.warnIfEndedEarly(() => "ended early");
  // The test's engine has no volumes.
  new docker.Volume("failing", {}, { provider, dependsOn: source });
}

// Slower than the program, so that the last step has something to wait for.
const late = new Part("late", { dependsOn: setTimeout(500, []) });
await internals.runToTheEnd(async (awaitOtherResources) => {
  let isLateDone = false;
  late.urn.apply(() => (isLateDone = true));
  await awaitOtherResources();
  const wasLateDone = isLateDone;
  const hasSucceeded = await internals.haveResourcesSucceeded(stackName);
  // Time for Pulumi to delete, if it did not wait.
  if (process.env["CONTRACT_REMOVES"]) await setTimeout(1000);
  const resources = hasSucceeded ? await internals.readStackResources(stackName) : [];
  const hasRemovable = resources.some(({ urn }) => urn.endsWith("::removable"));
  writeFileSync(resolve("end.json"), JSON.stringify({ wasLateDone, hasSucceeded, hasRemovable }));
  if (process.env["CONTRACT_THROWS"]) throw new pulumi.RunError("the last step has failed");
});

async function namesOfSources(output: pulumi.Output<unknown>): Promise<string[]> {
  const names = new Map<pulumi.Resource, string>([
    [source, "source"],
    [plain, "plain"],
  ]);
  return (await internals.resourcesOf(output))
    .map((resource) => names.get(resource) ?? "other")
    .sort();
}

const answers = {
  command: internals.pulumiCommand(),
  isUnitTest: internals.isUnitTest(),
  secretKeys: internals.secretConfigKeys(),
  isPlaceholderCurrent: (pulumi.runtime.unknownValue as string) === unknownString,
  state,
  aliases: { renamed: await internals.aliasesOf(renamed), plain: await internals.aliasesOf(plain) },
  isKnown: {
    constant: await internals.isKnown(pulumi.output(undefined)),
    id: await internals.isKnown(id),
    nested: await internals.isKnown(pulumi.output({ list: [id] })),
  },
  values: {
    id: await internals.partlyKnownValue(id),
    nested: await internals.partlyKnownValue(pulumi.secret({ plain: 1, list: ["first", id] })),
  },
  sources: {
    constant: await namesOfSources(pulumi.output(1)),
    id: await namesOfSources(id),
    // Only the result of the `apply` shows the second dependency.
    inner: await namesOfSources(plain.urn.apply(() => id)),
  },
  provider: await internals.providerSettings(provider),
  // Each provider is a process, so this one is left out of the other runs.
  bareProvider: isSecondPreview
    ? await internals.providerSettings(new docker.Provider("bare", { host }))
    : undefined,
  registered: ["source", "plain"].map((wanted) => registered.find(({ name }) => name === wanted)),
  inherited: isSecondPreview ? await inheritedOptions() : undefined,
};

export type Answers = typeof answers;

const showUnknown = (_: string, value: unknown) => (pulumi.isUnknown(value) ? "unknown" : value);
writeFileSync(resolve("answers.json"), JSON.stringify(answers, showUnknown));
