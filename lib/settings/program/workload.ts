/** The setting `workload` of a group: the user's program that runs in each member's own container. */
import { isDeepStrictEqual } from "node:util";
import { gossipPort, rpcPort } from "../../serf/config.ts";
import { imageCheck, noCheck, shellCommand } from "./commands.ts";
import { workloadOptionsSetting } from "./containerOptions.ts";
import { reservedFolderErrors } from "./memberPaths.ts";
import { programConflicts, programSettings, type FromEnvFiles } from "./program.ts";
import { templatesSetting } from "./templates.ts";
import {
  type Described,
  flag,
  truth,
  optionalText,
  readAll,
  type Setting,
  type Values,
  wholeNumber,
} from "../values/kinds.ts";
import type { SettingsReader } from "../values/reader.ts";
import { duplicateFolderError, workloadVolumes } from "./volumes.ts";

const replacesMembers = "the group's members are replaced";

function reworded<T>(setting: Setting<T>, wording: Partial<Described> = {}): Setting<T> {
  return { ...setting, change: replacesMembers, ...wording };
}

export const workloadSettings = {
  image: reworded(programSettings.image, { meaning: "none; then build must be set" }),
  build: reworded(programSettings.build, { meaning: "none; then image must be set" }),
  command: reworded(programSettings.command),
  environment: reworded(programSettings.environment),
  secretEnvironment: reworded(programSettings.secretEnvironment),
  user: reworded(programSettings.user, {
    description: "The user and group that the workload, the agent and the handlers run as",
  }),
  port: reworded(programSettings.port, {
    description:
      "The TCP port that the workload listens on. Without joinFirst, the member joins once that port accepts connections",
    meaning: "none; then the member joins after one second",
  }),
  advertisePort: optionalText({
    ...truth,
    argument: "boolean",
    description:
      "Whether advertise also publishes port, so that the members of other stacks, and whoever else the firewall admits, reach it",
    meaning: "false",
    change: replacesMembers,
    sharing: "printAndCopy",
  }),
  ports: reworded(programSettings.ports, {
    description:
      "TCP or UDP ports to publish on the Docker host, by default on 127.0.0.1, for a group of one member",
  }),
  limits: reworded(programSettings.limits, {
    description:
      "The memory and CPU limits of each member, for the workload and the agent together",
  }),
  entrypoint: reworded(programSettings.entrypoint),
  envFile: reworded(programSettings.envFile),
  secrets: reworded(programSettings.secrets),
  files: reworded(programSettings.files),
  templates: templatesSetting,
  volumes: workloadVolumes,
  detachedVolumes: {
    ...programSettings.detachedVolumes,
    description:
      "The volumes whose data the workload may start without, and the folders of its image that need not last. No volume is deleted",
    change: "an entry for a folder without a volume replaces the group's members",
  },
  containerOptions: reworded(workloadOptionsSetting),
  joinFirst: flag(false, {
    description:
      "Whether the member joins the cluster before its workload starts. A template that lists members implies it",
    change: replacesMembers,
    sharing: "printAndCopy",
  }),
  check: reworded(programSettings.check, {
    description:
      "The health check path at port, which must return a status below 400 when the workload is ready",
  }),
  checkCommand: shellCommand(
    {
      description:
        "A command that runs in the container, and exits with 0 when the workload is ready. The value image stands for the image's HEALTHCHECK",
      meaning: "none",
      change: replacesMembers,
      sharing: "copyOnly",
    },
    [imageCheck, noCheck],
  ),
  minUptime: reworded(programSettings.minUptime, {
    description:
      "Seconds for which a workload must run and pass its health checks before it is ready",
    meaning: "5",
  }),
  startTimeout: optionalText({
    ...wholeNumber(1, 3600),
    description:
      "Seconds to wait for a new member's workload to become ready, and for preStopCommand and leaveCommand",
    meaning: "convergenceTimeout",
    change: "takes effect with the next change",
    sharing: "printAndCopy",
  }),
  stopTimeout: optionalText({
    ...wholeNumber(0, 86_400),
    description: "Seconds to wait for the workload to exit after its stop signal",
    meaning: "90 with a volume, also one of the image, else 10",
    change: replacesMembers,
    sharing: "printAndCopy",
  }),
  preStopCommand: shellCommand({
    description:
      "A command that runs in a ready member before an up replaces or removes it, for example a primary's switchover",
    meaning: "none",
    change: "takes effect with the next change",
    sharing: "copyOnly",
  }),
  leaveCommand: shellCommand({
    description:
      "A command that runs in a member before a lower count or the removal of its group removes it, for example to hand over its data",
    meaning: "none",
    change: "takes effect with the next change",
    sharing: "copyOnly",
  }),
  after: reworded(programSettings.after, {
    description: "The groups whose apps or workloads must be ready before this workload starts",
  }),
};

export type Workload = Values<typeof workloadSettings> & FromEnvFiles;

/** Whether its members have the tag `ready`. */
export function hasReadyTag({ check, checkCommand, joinFirst }: Workload): boolean {
  return check !== undefined || checkCommand.length > 0 || joinFirst;
}

/** The variables that the stack sets in a workload's container; see `lib/cluster/containers/workload.ts`. */
const managedVariable = /^SERF_(WORKLOAD|DATA|RUN|SELF_NAME|RPC_ADDR|RPC_AUTH)$/;

/** @param subject the setting or the file that has these variables. */
export function managedVariableErrors(subject: string, names: readonly string[]): string[] {
  return names
    .filter((name) => managedVariable.test(name))
    .map((name) => `${subject} has ${name}, which the stack sets for the agent; remove it`);
}

/** @param adviceFor returns what to do about a key that a workload does not have. */
export function readWorkload(
  group: SettingsReader,
  adviceFor: (key: string) => string | undefined,
): Workload {
  const reader = group.within("workload", "a map with image or build, and others");
  const workload = readAll(workloadSettings, reader);
  reader.refuseOthers(Object.keys(workloadSettings), adviceFor);
  // A rejected setting would be reported again as missing.
  const conflicts = reader.errors.length === 0 ? combinationErrors(workload) : [];
  for (const error of conflicts) group.report(`${group.prefix}workload${error}`);
  // The image's HEALTHCHECK, which `none` turns off, counts for a workload only on request.
  const unlessNone = (command: readonly string[]) =>
    isDeepStrictEqual(command, [noCheck]) ? [] : command;
  const { checkCommand, preStopCommand, leaveCommand } = workload;
  return {
    ...workload,
    checkCommand: unlessNone(checkCommand),
    preStopCommand: unlessNone(preStopCommand),
    leaveCommand: unlessNone(leaveCommand),
  };
}

/** Errors for conflicting settings, without the workload's key. */
function combinationErrors(workload: Workload): string[] {
  const { image, build, environment, secretEnvironment, port, ports } = workload;
  const agentPorts = [gossipPort, rpcPort];
  const isOfAgent = (number: number | undefined) => agentPorts.includes(number ?? 0);
  const taken = `but the agent has the ports ${agentPorts.join(" and ")} in the same container; choose another`;
  return [
    image === undefined &&
      build === undefined &&
      " has neither image nor build; set one of them, for example image: nginx:1.30",
    image !== undefined &&
      build !== undefined &&
      `.image is ${image}, and build is ${build.context}, but a workload has one of them; remove the other`,
    ...programConflicts("workload", workload),
    ...managedVariableErrors(".environment", Object.keys(environment)),
    ...managedVariableErrors(".secretEnvironment", Object.keys(secretEnvironment)),
    duplicateFolderError(Object.values(workload.volumes)),
    ...reservedFolderErrors(workload),
    workload.advertisePort &&
      port === undefined &&
      ".advertisePort is true, but port is not set; set the workload's port",
    isOfAgent(port) && `.port is ${port!}, ${taken}`,
    ...ports.map(
      ({ internal }, index) =>
        isOfAgent(internal) && `.ports[${index}] leads to port ${internal}, ${taken}`,
    ),
  ].filter((error) => typeof error === "string");
}
