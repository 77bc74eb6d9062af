/** A stack with one app instance or one member with a workload, without Pulumi. Each `up` writes new content to its volumes. */
import { ownMounts } from "../../../../lib/cluster/containers/volumes.ts";
import { dataLosses } from "../../../../lib/cluster/data/dataGuard.ts";
import { dataFolders } from "../../../../lib/cluster/data/imageFolders.ts";
import { instanceData } from "../../../../lib/cluster/data/instanceData.ts";
import { readLastUses, recordLastUse } from "../../../../lib/cluster/data/lastUse.ts";
import { StackData } from "../../../../lib/cluster/data/stackData.ts";
import { preparationRecord } from "../../../../lib/cluster/data/usedVolumes.ts";
import { stateResources } from "../../../../lib/cluster/state/resources.ts";
import { readInventories } from "../../../../lib/docker/inventory.ts";
import { labelList } from "../../../../lib/naming/labels.ts";
import {
  appType,
  commandType,
  containerType,
  type RecordedResource,
  resourceRecordType,
  volumeType,
} from "../../../../lib/naming/resourceTypes.ts";
import { imageVolume } from "../../../../lib/naming/volumes.ts";
import { scratchFolders } from "../../../../lib/settings/program/volumes.ts";
import { labels as stackLabels } from "../cluster.ts";
import { FakeEngine } from "../fakeEngine.ts";
import { urnOf } from "../urns.ts";

export const imageFolder = "/data";

export interface Settings {
  readonly kind: "app" | "workload";
  readonly group: string;
  readonly engine: string;
  readonly volumes: Readonly<Record<string, string>>;
  readonly detachedVolumes: Readonly<Record<string, string>>;
}

/** What a container has found in each of its folders, and what it has left there. */
export interface Run {
  readonly found: ReadonlyMap<string, string | undefined>;
  readonly left: ReadonlyMap<string, string>;
}

const prefix = "serf-test";

const resource = (type: string, name: string, outputs: object): RecordedResource => ({
  urn: urnOf(type, name),
  type,
  outputs: { ...outputs },
});

export class DataModel {
  readonly #engines = [new FakeEngine("a"), new FakeEngine("b")] as const;
  #labels = { ...stackLabels, "serf.state": "0" };
  #state: RecordedResource[] = [];
  #writes = 0;
  readonly #recreated = new Set<string>();
  /** The volumes of the last container. */
  #mounted: { engine?: FakeEngine; names: string[] } = { names: [] };
  #deleted: {
    engine: FakeEngine;
    name: string;
    path: string | undefined;
    files: FakeEngine["volumes"][number]["files"];
  }[] = [];

  /** @returns the errors if it is refused. */
  async up(settings: Settings): Promise<string[] | Run> {
    const { instance, record } = await this.#plan(settings, 1);
    const early = dataLosses(instance);
    const { mounts: ofImage, losses } = dataFolders(instance, [imageFolder]);
    if (early.length + losses.length > 0) return early.length > 0 ? early : [...losses];

    const { kind, group, detachedVolumes } = settings;
    const engine = this.#engines.find(({ name }) => name === settings.engine)!;
    const declared = instance.declared.map(({ name, path }) => ({
      name,
      labels: { ...this.#labels, "serf.path": path },
    }));
    const implied = ofImage.map((mount) =>
      imageVolume(mount, { ...this.#labels, "serf.group": group }),
    );
    for (const { name, labels } of [...declared, ...implied]) engine.addVolume(name, labels);
    const mounts = [...instance.declared, ...ofImage];
    const member = instance.prefix;
    const labels = {
      ...this.#labels,
      ...(kind === "app"
        ? { "serf.role": "app", "serf.member": member }
        : { "serf.role": "joiner", "serf.workload": "db:1" }),
      "serf.group": group,
      "serf.engine": settings.engine,
    };
    const name = kind === "app" ? `${member}-app` : member;
    this.removeContainer();
    const volumes = Object.fromEntries(mounts.map(({ path, name }) => [path, name]));
    engine.addContainer(name, { labels, volumes });
    const preparation = {
      [kind === "app" ? "volumes" : "data"]: [...declared, ...implied],
      ...preparationRecord(engine.name, [member], detachedVolumes),
    };
    this.#state = [
      ...this.#state.filter(({ type }) => type === volumeType),
      record,
      ...declared.map(({ name }) => resource(volumeType, name, { name })),
      resource(appType, group, { volumes: declared.map(({ name }) => name) }),
      resource(commandType, `${group}-app-preparation`, { stdin: JSON.stringify(preparation) }),
      resource(containerType, name, {
        name,
        labels: labelList(labels),
        volumes: mounts.map(({ path, name }) => ({ containerPath: path, volumeName: name })),
      }),
    ];
    for (const each of this.#engines) await recordLastUse(each, this.#labels, [member]);

    const run = { found: new Map<string, string | undefined>(), left: new Map<string, string>() };
    for (const { path, name } of mounts) {
      const { files } = engine.addVolume(name);
      const content = String(++this.#writes);
      run.found.set(path, files.get("rows")?.content);
      run.left.set(path, content);
      files.set("rows", { content });
    }
    this.#mounted = { engine, names: mounts.map(({ name }) => name) };
    // The engines do not say which of them has a volume without labels, so one that is left behind could stand for another.
    for (const { engine: left, name } of this.#deleted.filter((one) => one.engine !== engine))
      left.volumes = left.volumes.filter((volume) => volume.name !== name);
    this.#deleted = [];
    return run;
  }

  /** An `up` with `count: 0`. */
  async scaleDown(settings: Settings): Promise<void> {
    const { record } = await this.#plan(settings, 0);
    this.removeContainer();
    this.#state = [...this.#state.filter(({ type }) => type === volumeType), record];
    this.refresh();
    for (const each of this.#engines) await recordLastUse(each, this.#labels, []);
  }

  /** As `docker run -v` does with the deleted volumes. Only their labels tell those from the previous ones, so each name gets this once. */
  look(): void {
    for (const { engine, name } of this.#deleted) {
      if (!this.#recreated.has(name)) engine.addVolume(name, {});
      this.#recreated.add(name);
    }
  }

  removeContainer(): void {
    for (const engine of this.#engines) engine.containers = [];
  }

  /** Removes the container, and those of its volumes that are chosen. */
  deleteVolumes(isChosen: () => boolean): void {
    const names = this.#mounted.names.filter(isChosen);
    const engine = this.#mounted.engine!;
    for (const { name, labels, files } of engine.volumes.filter(({ name }) => names.includes(name)))
      this.#deleted.push({ engine, name, path: labels["serf.path"], files });
    engine.volumes = engine.volumes.filter(({ name }) => !names.includes(name));
    this.removeContainer();
  }

  restore(): void {
    for (const { engine, name, path, files } of this.#deleted) {
      const labels = { ...stackLabels, ...(path && { "serf.path": path }) };
      engine.volumes = [
        ...engine.volumes.filter((other) => other.name !== name),
        { name, labels, files },
      ];
    }
  }

  /** Drops from the state what the engines no longer have. */
  refresh(): void {
    const names = this.#engines
      .flatMap(({ containers, volumes }) => [...containers, ...volumes])
      .map(({ name }) => name);
    this.#state = this.#state.filter(
      ({ outputs: { name } = {} }) => name === undefined || names.includes(name as string),
    );
  }

  async destroy(removesVolumes = false): Promise<void> {
    for (const engine of this.#engines) {
      await recordLastUse(engine, this.#labels);
      engine.containers = [];
      if (removesVolumes) engine.volumes = engine.volumes.filter(({ name }) => name.includes("."));
      await recordLastUse(engine, this.#labels);
    }
    this.#state = [];
    this.#labels = { ...stackLabels, "serf.state": String(this.#writes) };
  }

  async #plan({ kind, group, engine, ...program }: Settings, count: number) {
    const groups = [{ name: group, count, [kind]: { ...program, sharedVolumes: {} } }];
    const labels = this.#labels;
    const data = new StackData(
      { labels, groups },
      stateResources(this.#state),
      await readInventories(this.#engines, { labels, recorded: new Set() }),
      await readLastUses(this.#engines, labels),
    );
    const member = `${prefix}-${group}-1`;
    const last = data.lastWorkload(member) ?? data.lastInstance(member);
    const record = resource(resourceRecordType, "resource-record", {
      volumes: data.nextRecord(groups),
    });
    const instance = instanceData(
      { data, names: { prefix }, nameOf: String, settings: { groups } },
      {
        kind,
        group,
        index: 1,
        engine,
        detached: program.detachedVolumes,
        declared: ownMounts(prefix, `${group}-1`, program),
        last,
        prefix: member,
        scratch: scratchFolders(program),
        carried: last?.mounts ?? [],
      },
    );
    return { instance, record };
  }
}
