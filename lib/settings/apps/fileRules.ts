/** Rules for the setting `files` of an app. */
import { ownFolder } from "../../host/projectFiles.ts";
import type { DeploymentFacts } from "../types.ts";
import { type App, filesLimit, maxFiles } from "./app.ts";

/** The errors of `files`, without the setting's key. */
export function filesErrors(
  { files }: App,
  { sizeOf = () => 0, filesBelow = () => [] }: DeploymentFacts,
): string[] {
  const sources = Object.entries(files).flatMap(([path, entry]) => {
    const isFolder = sizeOf(entry) === "folder";
    const below = isFolder ? filesBelow(entry).map((file) => `${entry}/${file}`) : [entry];
    return below.map((file) => ({ setting: `has ${path}: ${entry}`, entry, file }));
  });
  const state = sources.find(({ entry, file }) => file !== entry && isInOwnFolder(file));
  if (state !== undefined) {
    return [
      `${state.setting}, which contains this deployment's secrets in ${ownFolder}; name a folder below it`,
    ];
  }
  if (sources.length > maxFiles) {
    return [
      `has ${sources.length} files, allowed are ${maxFiles} together; copy them into the image instead`,
    ];
  }
  const sized = sources.map((source) => ({ ...source, size: sizeOf(source.file) }));
  const errors = sized.flatMap(({ setting, entry, file, size }) => {
    if (typeof size === "number") return [];
    return file === entry
      ? `${setting}, but there is no such file or folder; name another`
      : `${setting}, in which ${file} is a link that leads to no file; remove the link`;
  });
  const megabytes = sized.reduce((sum, { size }) => sum + Number(size), 0) / 2 ** 20;
  if (errors.length > 0 || megabytes <= filesLimit) return errors;
  const { file } = sized.toSorted((a, b) => Number(b.size) - Number(a.size))[0]!;
  return [
    `has ${Math.ceil(megabytes)} MB, allowed are ${filesLimit} MB together; copy ${file} into the image instead`,
  ];
}

function isInOwnFolder(file: string): boolean {
  return file.split("/").includes(ownFolder);
}
