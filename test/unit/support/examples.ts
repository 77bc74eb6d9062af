/** Finds the examples of a stack's configuration in the documents, and completes each excerpt to a whole stack. */
import { globSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { Document, parse } from "yaml";
import { isMap } from "../../../lib/system/json.ts";
import { codeBlocksIn } from "./documents.ts";

type Values = Readonly<Record<string, unknown>>;

export interface Example {
  /** The file, and the line in a document. */
  readonly place: string;
  /** The section `config` of a stack file. */
  readonly config: Values;
  /** The policies that the example names in a comment, as in `# Relax the policy no-open-ports for this.` */
  readonly relaxed: readonly string[];
}

const database = { count: 1, app: { image: "postgres:18", port: 5432 } };
const site = { count: 1, app: { image: "nginx:1.29", port: 80, host: "shop.example" } };

/** The secrets that the examples refer to. */
const stacksPage = readFileSync("docs/teams/stacks.md", "utf8");

export const exampleSecrets = {
  password: "hunter2",
  database: "hunter3",
  npm: "hunter4",
  site: readFileSync("test/unit/lib/apps/balancer/site.pem", "utf8"),
};

export function findExamples(): Example[] {
  const files = globSync(["Pulumi.*.yaml", "examples/stacks/*.yaml"]).flatMap((file) => {
    const text = readFileSync(file, "utf8");
    return exampleOf(file, text, configOfExcerpt(parse(text) as Values));
  });
  const blocks = globSync(["README.md", "docs/**/*.md"]).flatMap((file) =>
    codeBlocksIn(readFileSync(file, "utf8")).flatMap(({ text, language, line }) => {
      const config =
        language === "yaml" ? configOfExcerpt(parse(text) as Values) : configOfCommands(text);
      return exampleOf(`${file}:${line}`, text, config);
    }),
  );
  return [...files, ...blocks];
}

function exampleOf(place: string, text: string, config: Values | undefined): Example[] {
  if (config === undefined) return [];
  const relaxed = [...text.matchAll(/# Relax the policy ([\w-]+)/g)].map(([, name]) => name!);
  // The project's folder stands for the home folder.
  const local = JSON.stringify(withPrerequisites(config)).replaceAll('"~/', '"./');
  return [{ place, config: JSON.parse(local) as Values, relaxed }];
}

/** An excerpt starts at any level, from the whole file down to an app's settings. Undefined for a program in YAML. */
function configOfExcerpt(excerpt: Values): Values | undefined {
  if ("runtime" in excerpt) return undefined;
  if ("config" in excerpt) return excerpt["config"] as Values;
  if (Object.keys(excerpt).every((key) => key.startsWith("serf:"))) return excerpt;
  if (Object.values(excerpt).every((group) => isMap(group) && "count" in group)) {
    return { "serf:groups": excerpt };
  }
  const group = "app" in excerpt || "workload" in excerpt ? excerpt : { app: excerpt };
  return { "serf:groups": { web: { count: 1, ...group } } };
}

/** What the `config set` commands in a block set. Those for secrets have no value, and are left out. */
function configOfCommands(text: string): Values | undefined {
  const commands = [...text.matchAll(/config set(?: --stack \S+| --path)* ([\w.]+) (\S+)/g)];
  if (commands.length === 0) return undefined;
  const config = new Document({});
  for (const [, key, value] of commands) config.setIn(`serf:${key!}`.split("."), parse(value!));
  return config.toJS() as Values;
}

/** Adds what an excerpt takes for granted: the database that it waits for, a balancer, or an app for its balancer. */
function withPrerequisites(config: Values): Values {
  const { "serf:groups": groups, "serf:balancer": balancer } = config as Record<string, Values>;
  const groupsText = JSON.stringify(groups ?? {});
  const hasBalancer = balancer !== undefined || /"(host|path|tcp|network)":/.test(groupsText);
  const tls = balancer?.["tls"] as Values | undefined;
  return {
    ...config,
    ...(groupsText.includes('"after":["db"]') && { "serf:groups": { db: database, ...groups } }),
    ...(hasBalancer &&
      groups === undefined && {
        "serf:groups": { web: site },
      }),
    ...(hasBalancer && {
      "serf:balancer": { port: 8080, ...balancer, ...(tls && { tls: { port: 8443, ...tls } }) },
    }),
  };
}

/** Writes the files that an example names, apart from those in the repository, into a copy of the project. */
export function writeExampleFiles(folder: string, { config }: Example): void {
  const write = (path: string, text: string, mode = 0o644) => {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text, { mode });
  };
  for (const file of ["site.conf", ".env", ".env.production"]) write(file, "# An example.\n");
  const shared = /```yaml\n(# common\.yaml\n[^`]+)```/.exec(stacksPage)![1]!;
  if ("serf:extends" in config) write("common.yaml", shared);
  write("handlers/deploy", "#!/bin/sh\n", 0o755);
  for (const { context, dockerfile = "Dockerfile", target = "site" } of buildsIn(config)) {
    if (context?.startsWith("./"))
      write(join(context, dockerfile), `FROM busybox:1.37 AS ${target}\n`);
  }
}

function buildsIn(value: unknown): Readonly<Record<string, string | undefined>>[] {
  if (!isMap(value)) return [];
  const { build } = value;
  const own = (isMap(build) ? build : { context: build }) as Record<string, string | undefined>;
  return [own, ...Object.values(value).flatMap(buildsIn)];
}
