/** A Compose project as `docker compose config --format json` prints it: normalized, with absolute paths. */

export interface ComposeProject {
  readonly name: string;
  readonly services?: Readonly<Record<string, ComposeService>>;
  readonly volumes?: Readonly<Record<string, ComposeVolume | null>>;
  readonly networks?: Readonly<Record<string, ComposeNetwork | null>>;
  readonly secrets?: Readonly<Record<string, ComposeSource>>;
  readonly configs?: Readonly<Record<string, ComposeSource>>;
}

/** The keys that the import reads. A network may have any others. */
interface ComposeNetwork {
  readonly [key: string]: unknown;
  readonly external?: boolean;
  readonly internal?: boolean;
}

interface ComposeVolume {
  /** Its name on the engine. */
  readonly name?: string;
  readonly external?: boolean;
  readonly driver?: string;
  readonly driver_opts?: object;
}

/** Where the content of a secret or a config comes from. */
interface ComposeSource {
  readonly file?: string;
  readonly environment?: string;
}

/** The keys that the import reads. A service may have any others. */
export interface ComposeService {
  readonly [key: string]: unknown;
  readonly image?: string;
  readonly build?: ComposeBuild;
  readonly entrypoint?: readonly string[] | null;
  readonly command?: readonly string[] | null;
  /** Null for a variable without a value. */
  readonly environment?: Readonly<Record<string, string | null>>;
  /** Already merged into `environment`. */
  readonly env_file?: readonly { readonly path: string }[];
  readonly links?: readonly string[];
  readonly depends_on?: Readonly<
    Record<string, { readonly condition?: string; readonly restart?: boolean }>
  >;
  readonly ports?: readonly ComposePort[];
  readonly expose?: readonly string[];
  readonly volumes?: readonly ComposeMount[];
  readonly secrets?: readonly ComposeReference[];
  readonly configs?: readonly ComposeReference[];
  readonly healthcheck?: ComposeHealthCheck;
  readonly deploy?: {
    readonly [key: string]: unknown;
    readonly replicas?: number;
    readonly restart_policy?: { readonly condition?: string };
    readonly resources?: {
      readonly limits?: { readonly memory?: string; readonly cpus?: number | string };
      readonly reservations?: { readonly devices?: readonly object[] };
    };
  };
  readonly networks?: Readonly<
    Record<string, { readonly aliases?: readonly string[]; readonly ipv4_address?: string } | null>
  >;
  readonly scale?: number;
  /** In bytes. */
  readonly mem_limit?: string | number;
  readonly cpus?: number | string;
  readonly stop_grace_period?: string;
  readonly user?: string;
  readonly init?: boolean;
  readonly restart?: string;
  readonly network_mode?: string;
  readonly container_name?: string;
  readonly hostname?: string;
  readonly security_opt?: readonly string[];
  readonly labels?: Readonly<Record<string, string>>;
}

export interface ComposeBuild {
  readonly context: string;
  readonly dockerfile?: string;
  readonly target?: string;
  readonly args?: Readonly<Record<string, string | null>>;
  readonly secrets?: readonly ComposeReference[];
  readonly pull?: true;
  readonly ssh?: readonly string[];
}

export interface ComposePort {
  readonly target: number;
  /** A port or a range. Default: the engine chooses. */
  readonly published?: string;
  readonly protocol?: string;
  readonly host_ip?: string;
}

export interface ComposeMount {
  readonly type: string;
  /** Default: an anonymous volume. */
  readonly source?: string;
  readonly target: string;
  readonly read_only?: boolean;
  readonly volume?: { readonly subpath?: string; readonly nocopy?: boolean };
  readonly bind?: { readonly selinux?: string; readonly propagation?: string };
  /** The size is in bytes. */
  readonly tmpfs?: { readonly size?: string | number; readonly mode?: number };
}

export interface ComposeReference {
  readonly source: string;
  readonly target?: string;
  readonly uid?: string;
  readonly gid?: string;
  readonly mode?: string | number;
}

export interface ComposeHealthCheck {
  readonly test?: readonly string[];
  readonly disable?: boolean;
  readonly interval?: string;
  readonly timeout?: string;
  readonly start_period?: string;
  readonly retries?: number;
}

/** The name of a project's volume on the engine. */
export function volumeNameOf({ name, volumes }: ComposeProject, source: string): string {
  return volumes?.[source]?.name ?? `${name}_${source}`;
}

export function countOf({ deploy, scale }: ComposeService): number {
  return deploy?.replicas ?? scale ?? 1;
}

/** The names of the services that a service depends on. */
export function dependenciesOf({ depends_on: dependencies = {} }: ComposeService): string[] {
  return Object.keys(dependencies);
}

/** Converts a duration in Go's format, such as `1m30s`, to whole seconds. */
export function seconds(duration = ""): number {
  const units: Readonly<Record<string, number>> = { h: 3600, m: 60, s: 1, ms: 0.001 };
  const parts = [...duration.matchAll(/([\d.]+)(ms|h|m|s)/g)];
  return Math.ceil(parts.reduce((sum, [, count, unit]) => sum + Number(count) * units[unit!]!, 0));
}

export function mebibytes(bytes: string | number): number {
  return Math.ceil(Number(bytes) / 2 ** 20);
}
