/** What is known about the image of a service: from the Docker engine, from its Dockerfile, and from its name. */
import type { Dockerfile } from "./dockerfile.ts";
import type { ComposeProject, ComposeService } from "./model.ts";

/** A property is undefined if it is unknown. */
export interface ImageFacts {
  readonly id?: string | undefined;
  readonly names?: readonly string[] | undefined;
  /** Undefined also if no registry has the image. */
  readonly digest?: string | undefined;
  readonly entrypoint?: readonly string[] | undefined;
  readonly command?: readonly string[] | undefined;
  /** Those of `EXPOSE`, as in `8000/tcp`. */
  readonly ports?: readonly string[] | undefined;
  readonly volumes?: readonly string[] | undefined;
  /** As `NAME=value`. */
  readonly variables?: readonly string[] | undefined;
  readonly user?: string | undefined;
  readonly hasHealthCheck?: boolean | undefined;
}

/** The parts of a service that say which image it runs. */
interface ImageUser {
  readonly compose: ComposeService;
  readonly dockerfile: Dockerfile | undefined;
}

/** The advice if a difference could be avoided with knowledge of the image. */
export const pullAdvice =
  "The Docker engine does not have the image; pull or build it with Compose, and import again";

/** The name of a service's image, which Compose chooses if the service is only built. */
export function imageNameOf(project: ComposeProject, service: string): string {
  return normalizeImage(project.services![service]!.image ?? `${project.name}-${service}`);
}

export function normalizeImage(name: string): string {
  return name.replace(/^docker\.io\/(library\/)?/, "").replace(/:latest$/, "");
}

/** @param base the Dockerfile's base image, or else the image that Compose has built last, which may be out of date. */
export function builtImageFacts(dockerfile: Dockerfile, base: ImageFacts = {}): ImageFacts {
  return {
    entrypoint: dockerfile.entrypoint ?? base.entrypoint,
    command: dockerfile.command ?? base.command,
    ports: [...new Set(dockerfile.ports.concat(base.ports ?? []))],
    volumes: [...new Set(dockerfile.volumes.concat(base.volumes ?? []))],
    user: dockerfile.user ?? base.user,
    hasHealthCheck: dockerfile.hasHealthCheck ?? base.hasHealthCheck,
  };
}

/** The last part of an image's name, without the tag. */
export function shortName({ compose, dockerfile }: ImageUser): string {
  return /([^/:@]*)(:[^/]*|@.*)?$/.exec(dockerfile?.base ?? compose.image ?? "")![1]!;
}

/** Servers with data that one process must have to itself: the names of their images, their port and their programs. */
const databases: readonly (readonly [RegExp, number, RegExp])[] = [
  [/^(postgres(ql)?|postgis|pgvector|pgvecto-rs|timescaledb(-ha)?)$/, 5432, /^postgres$/],
  [/^(mysql(-server)?|mariadb|percona(-server)?)$/, 3306, /^(mysqld|mariadbd)$/],
  [/^(redis|valkey|keydb)$/, 6379, /-server$/],
  [/^mongo(db)?$/, 27_017, /^mongod$/],
  [/^rabbitmq$/, 5672, /^rabbitmq-server$/],
  [/^(elasticsearch|opensearch)$/, 9200, /search$/],
  [/^clickhouse(-server)?$/, 8123, /^clickhouse/],
];

/** The default port of a well-known database. Undefined for other services, and for a client such as a backup script. */
export function databasePort(service: ImageUser): number | undefined {
  const { entrypoint, command } = service.compose;
  const [, port, server] = databases.find(([name]) => name.test(shortName(service))) ?? [];
  const words = [...(entrypoint ?? []), ...(command ?? [])].join(" ").split(/\s+/);
  // A server's name is not a program after an option, as in `pg_dump -h postgres`.
  const runsServer = words.some(
    (word, index) => server?.test(word) && !/^-[^c]/.test(words[index - 1] ?? ""),
  );
  return runsServer || runsDefaultProgram(service.compose) ? port : undefined;
}

/** Whether a service at most passes options to the program of its image. */
export function runsDefaultProgram({ entrypoint, command }: ComposeService): boolean {
  return !entrypoint && (command?.[0] ?? "-").startsWith("-");
}
