/** What the checks of an image need to know about the workload that runs in it. */
import { imageCheck } from "../../settings/program/commands.ts";
import { addedPrograms, handlersPath, linkFolder } from "../../settings/program/memberPaths.ts";
import type { Workload } from "../../settings/program/workload.ts";
import type { CheckedContainer } from "../containers/startCheck.ts";
import { handlerUploads, type WorkloadFiles } from "../containers/workload.ts";
import type { Trial } from "./trial.ts";

export function workloadCheckInputs(
  setting: string,
  workload: Omit<Workload, "image" | "build"> & WorkloadFiles,
): { readonly container: CheckedContainer; readonly trial: Omit<Trial, "image" | "labels"> } {
  const { environment, user } = workload;
  const { workingDir } = workload.containerOptions;
  const scripts = handlerUploads(workload);
  const added = [...addedPrograms, handlersPath];
  const mounts = Object.values(workload.volumes);
  const usesImageCheck = workload.checkCommand.join(" ") === imageCheck;
  return {
    container: {
      ...workload,
      setting,
      added,
      mounts,
      usesImageCheck,
      workingDir,
      appendedPath: linkFolder,
    },
    trial: { path: environment["PATH"], user, scripts },
  };
}
