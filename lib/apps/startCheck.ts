import type { CheckedContainer } from "../cluster/containers/startCheck.ts";
import { readUploads } from "../cluster/files/uploads.ts";
import type { App } from "../settings/apps/app.ts";

/** What `findStartErrors` needs to know about an app. */
export function checkedApp(group: string, app: App): CheckedContainer {
  const volumes = [app.volumes, app.sharedVolumes].flatMap(Object.values<string>);
  return {
    ...app,
    setting: `groups.${group}.app`,
    workingDir: app.containerOptions.workingDir,
    uploads: readUploads(app),
    added: [],
    needsShell: Object.keys(app.secretEnvironment).length > 0,
    mounts: [...volumes, ...Object.keys(app.hostFolders)],
  };
}
