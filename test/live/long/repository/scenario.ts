/** Generates a Compose project around the probe. Each has every building block, on a service that the seed chooses. */
import { randomNumbers } from "../../../support/random.ts";
import { dockerfiles, probe, storeImages, subnet } from "./probe.ts";

type Keys = Readonly<Record<string, unknown>>;

/** A fact that may differ from Compose, if the import has printed a line about it. */
interface Excuse {
  readonly fact: string;
  /** Matches the rest of a line that begins with the service. */
  readonly line: RegExp;
  /** Whether the line must be among those that need a decision. */
  readonly isSerious: boolean;
}

interface Block {
  /** Added to the service. */
  readonly keys: Keys;
  /** Files of the project. `VERSION` in them changes with a deployment. */
  readonly files?: Readonly<Record<string, string>>;
  /** The paths in the container that the probe reads and writes. */
  readonly paths?: readonly string[];
  readonly excuse?: Excuse;
}

export const passwords = ["Zq7/horse", "Vx9 staple'\"$$", "Km3battery", "Hk4unlisted"] as const;

function folder(name: string, target: string, file: string, text: string, mode = "rw"): Block {
  const keys = { volumes: [`./${name}:${target}:${mode}`] };
  return { keys, files: { [`${name}/${file}`]: text }, paths: [target] };
}

function contentMayDiffer(block: Block, line: RegExp, isSerious: boolean): Block {
  return { ...block, excuse: { fact: `content ${block.paths![0]!}`, line, isSerious } };
}

const profile = {
  defaultAction: "SCMP_ACT_ALLOW",
  syscalls: [{ names: ["symlink", "symlinkat"], action: "SCMP_ACT_ERRNO" }],
};

const blocks: readonly Block[] = [
  { keys: { environment: { TAB: "\tone\n two", ZEROS: "007", ON: "on", "a.b": "$$c\u2028" } } },
  {
    keys: { environment: { "<<": "merge" } },
    excuse: { fact: "variable <<", line: /environment: <</, isSerious: true },
  },
  {
    keys: { environment: { MOTTO: "${MOTTO}" } },
    files: { ".env": "MOTTO=for development\n", "prod.env": `MOTTO=${passwords[3]}\n` },
  },
  { keys: { env_file: ["site.env"] }, files: { "site.env": "TITLE='a # b'\nTOKEN_TTL=30\n" } },
  { keys: { environment: { URL: `db://app:${passwords[0]}@db`, STRIPE_KEY_LIVE: passwords[1] } } },
  {
    keys: {
      command: ["serve", "two words", "\ttwo\nlines", `--master-key=${passwords[2]}`],
      healthcheck: {
        test: `test -f /tmp/started -a -n ${passwords[2]}`,
        interval: "2s",
        timeout: "5s",
        retries: 20,
      },
    },
  },
  folder("uploads", "/app/uploads", "photo.jpg", "a photo"),
  folder("data", "/srv/data", "site.sqlite3", "rows"),
  contentMayDiffer(
    folder("templates", "/app/templates", "page.html", "page VERSION"),
    /volumes: \S*\/templates becomes a volume/,
    true,
  ),
  contentMayDiffer(
    folder("conf", "/etc/site", "site.conf", "conf VERSION", "ro"),
    /volumes: \/etc\/site .* the app's are lost/,
    false,
  ),
  contentMayDiffer(
    {
      ...folder("content", "/var/www/content", "a.png", "an image"),
      files: { "content/a.png": "an image", "content/a.php": "code VERSION" },
    },
    /volumes: \S*\/content becomes a volume/,
    true,
  ),
  { keys: { volumes: ["named:/named"] }, paths: ["/named"] },
  { keys: { volumes: ["/anonymous"] }, paths: ["/anonymous"] },
  {
    keys: { volumes: [{ type: "tmpfs", target: "/scratch", tmpfs: { size: "1m", mode: 0o770 } }] },
    paths: ["/scratch"],
  },
  { keys: { volumes: ["/etc/localtime:/etc/localtime:ro"] } },
  { keys: { secrets: ["key"] }, files: { "key.txt": "a key\n" }, paths: ["/run/secrets/key"] },
  { keys: { configs: ["motd"] }, files: { "motd.txt": "motd VERSION\n" }, paths: ["/motd"] },
  { keys: { ulimits: { core: 0 } } },
  {
    keys: { security_opt: ["seccomp=./profile.json"] },
    files: { "profile.json": JSON.stringify(profile) },
  },
  {
    keys: { pid: "service:db" },
    excuse: { fact: "first process", line: /pid: is left out/, isSerious: true },
  },
];

/** The owner of the empty folder `inbox`, and the only reader of {@link privateFiles}. */
export const user = 1000;

export const privateFiles = ["token.conf", "keys/key.pem"];

export interface Scenario {
  /** The project's files, including `compose.yaml`. */
  readonly files: Readonly<Record<string, string>>;
  /** The services that keep running. */
  readonly probes: readonly Probe[];
  /** The names that each probe tries to reach. */
  readonly names: readonly string[];
}

export interface Probe {
  readonly service: string;
  readonly group: string;
  readonly paths: readonly string[];
  readonly excuses: readonly Excuse[];
}

/** @param image the name of the image that Compose builds. */
export function generate(seed: number, image: string): Scenario {
  const random = randomNumbers(seed);
  const pick = <T>(items: readonly T[]) => items[Math.floor(random() * items.length)]!;
  const [worker, workerGroup] = pick([
    ["celery", "celery"],
    ["x_jobs", "x-jobs"],
  ] as const);
  const chosen = new Map<string, Block[]>([
    ["web", []],
    [worker, []],
  ]);
  for (const block of blocks) pick([...chosen.values()]).push(block);
  const asUser = {
    keys: {
      user: `${user}:${user}`,
      volumes: ["./inbox:/app/inbox", "./token.conf:/etc/token.conf:ro", "./keys:/etc/keys:ro"],
    },
    paths: ["/app/inbox", "/etc/token.conf", "/etc/keys"],
  };
  const dumps = { keys: { volumes: ["./dumps:/dumps"] }, paths: ["/dumps"] };
  // One service writes a folder, and another reads a part of it.
  const outer = { keys: { volumes: ["./outer:/outer"] }, paths: ["/outer/inner"] };
  const inner = { keys: { volumes: ["./outer/inner:/inner:ro"] }, paths: ["/inner"] };
  const sidecar = {
    keys: { volumes: ["shared:/backup:ro", "pages:/pages:ro"] },
    paths: ["/backup", "/pages"],
  };
  // Both the database and another service have this volume.
  const shared = { keys: { volumes: ["shared:/var/lib/mysql"] }, paths: ["/var/lib/mysql"] };
  chosen.get("web")!.push(shared, outer, dumps, { keys: { links: ["db:mysql"] } });
  chosen.set("mailer", [asUser, inner, sidecar]);
  // Without a volume, so that its containers overlap.
  chosen.set("beat", []);
  // Its only volume is shared with the sidecar, and its containers must not overlap.
  chosen.set("wiki", [{ keys: { volumes: ["pages:/srv/pages"] }, paths: ["/srv/pages"] }]);
  chosen.set("db", [shared, { keys: {}, paths: ["/store"] }]);
  chosen.set("tunnelled", [{ keys: { network_mode: "service:db" }, paths: ["/store"] }]);

  const after = (name: string) => ({ [name]: { condition: "service_completed_successfully" } });
  const hasChain = random() < 0.5;
  const app = { restart: "always", depends_on: after(hasChain ? "fill" : "migrate") };
  const bases: Readonly<Record<string, Keys>> = {
    web: { ...app, build: ".", image, ports: ["127.0.0.1:${SITE_PORT}:8000"] },
    [worker]: { ...app, ...pick([{ image }, { build: "." }]) },
    mailer: { ...app, image },
    beat: { ...app, image },
    wiki: { ...app, image },
    db: { image: storeImages.pulled, restart: "always" },
    tunnelled: { image: storeImages.local, restart: "unless-stopped" },
  };
  const running = [...chosen].map(([name, own]) => {
    const role = { environment: { ROLE: name } };
    return [name, [bases[name]!, role, ...own.map(({ keys }) => keys)].reduce(merge)] as const;
  });
  const compose = {
    services: {
      ...Object.fromEntries(running),
      migrate: { image, command: ["once", "migrate"], depends_on: ["db"] },
      ...(hasChain && { fill: { image, command: ["once", "fill"], depends_on: after("migrate") } }),
    },
    networks: {
      default: {
        enable_ipv6: true,
        ipam: { config: [{ subnet: `${subnet}.0/24` }, { subnet: "fd5e:7::/64" }] },
      },
    },
    volumes: { named: {}, shared: {}, pages: {} },
    secrets: { key: { file: "key.txt" } },
    configs: { motd: { file: "motd.txt" } },
  };
  return {
    files: {
      "compose.yaml": JSON.stringify(compose, undefined, 2),
      Dockerfile: dockerfiles.site,
      ".dockerignore": "uploads\ndata\ninbox\nouter\ndumps\n.env\nprod.env\n",
      "outer/inner/photo.jpg": "a photo",
      ...Object.fromEntries(privateFiles.map((file) => [file, "private"])),
      "probe.sh": probe,
      version: "VERSION",
      ...Object.fromEntries(blocks.flatMap(({ files = {} }) => Object.entries(files))),
    },
    probes: [...chosen].map(([service, own]) => ({
      service,
      group: service === worker ? workerGroup : service,
      paths: own.flatMap(({ paths = [] }) => paths),
      excuses: [...own.flatMap(({ excuse }) => excuse ?? []), ...networkExcuses(service)],
    })),
    names: ["db", "web", worker],
  };
}

function networkExcuses(service: string): Excuse[] {
  const tunnel = /network_mode: .* leaves the VPN/;
  const lines =
    service === "tunnelled"
      ? { subnet: tunnel, IPv6: tunnel, neighbour: tunnel }
      : { subnet: /networks: ipam/, IPv6: /networks: enable_ipv6/ };
  return Object.entries(lines).map(([fact, line]) => ({ fact, line, isSerious: true }));
}

function merge(first: Keys, second: Keys): Keys {
  const merged = Object.entries(second).map(([key, value]): [string, unknown] => {
    const other = first[key];
    if (Array.isArray(other)) return [key, other.concat(value)];
    return [key, typeof other === "object" ? { ...other, ...(value as Keys) } : value];
  });
  return { ...first, ...Object.fromEntries(merged) };
}
