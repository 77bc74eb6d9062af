/**
 * Chooses how the docker client builds a Dockerfile: with BuildKit wherever that is possible, as Docker Compose does.
 */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { UserError } from "../../system/errors.ts";
import { buildKitClient } from "../client.ts";
import type { Engine } from "../engine.ts";
import { type ImageSource } from "./buildContext.ts";
import { expandHome } from "../../system/localFiles.ts";
import {
  type BuildKitFeature,
  buildKitFeature,
  frontendOf,
  withoutFrontend,
} from "./dockerfile.ts";
import { findImage, repositoryOf } from "./pull.ts";
import { queryRegistry } from "./registry.ts";

export interface Builder {
  /** The docker client's executable. */
  readonly client: string;
  readonly usesBuildKit: boolean;
  /** The frontend image for a Dockerfile that names none. Default: BuildKit's built-in frontend. */
  readonly frontend?: string;
  /** Content that replaces the Dockerfile for this build. */
  readonly dockerfile?: string;
}

type Build = Omit<ImageSource, "args">;

const officialFrontend = "docker/dockerfile:1";

/** The API version 1.N of Docker 23, whose BuildKit supports heredocs. */
const recentApi = 42;

export function dockerfileOf({ context, dockerfile = "Dockerfile" }: Build): string {
  return join(expandHome(context), dockerfile);
}

/** The BuildKit feature that a build needs; undefined if the legacy builder is enough. */
export function neededFeature(build: Build): BuildKitFeature | undefined {
  const option = (["secrets", "ssh"] as const).find((name) => build[name] !== undefined);
  const feature = buildKitFeature(readFileSync(dockerfileOf(build), "utf8"));
  return feature ?? (option && { name: option, isRecent: false });
}

/**
 * @param subject the setting with the build, for messages.
 * @throws UserError that says what to install if this machine cannot run the build.
 */
export async function chooseBuilder(
  engine: Engine,
  build: Build,
  subject: string,
): Promise<Builder> {
  requireSshKeys(build, subject);
  const feature = neededFeature(build);
  const isDisabled = process.env["DOCKER_BUILDKIT"] === "0";
  const client = isDisabled ? undefined : await buildKitClient(engine);
  if (client === undefined) {
    if (feature === undefined) return { client: "docker", usesBuildKit: false };
    const remedy = isDisabled
      ? "DOCKER_BUILDKIT is 0; unset it"
      : "the docker client has no buildx that works with this engine; install a current one, on Debian and Ubuntu the package " +
        "docker-buildx, from Docker's repository docker-buildx-plugin";
    throw new UserError(`${subject} uses ${feature.name}, which needs BuildKit, but ${remedy}`);
  }
  return { client, usesBuildKit: true, ...(await chooseFrontend(engine, build, feature, subject)) };
}

async function chooseFrontend(
  engine: Engine,
  build: Build,
  feature: BuildKitFeature | undefined,
  subject: string,
): Promise<Pick<Builder, "frontend" | "dockerfile">> {
  const text = readFileSync(dockerfileOf(build), "utf8");
  const declaredFrontend = frontendOf(text);
  const isEngineTooOld = feature?.isRecent && (await engine.client.apiVersion()) < recentApi;
  const frontend = declaredFrontend ?? (isEngineTooOld ? officialFrontend : undefined);
  // A third-party frontend has no fallback.
  if (frontend === undefined || repositoryOf(frontend.split("@")[0]!) !== "docker/dockerfile")
    return {};
  if ((await findImage(engine, frontend)) ?? (await queryRegistry(engine, frontend)).digest) {
    return declaredFrontend === undefined ? { frontend } : {};
  }
  if (!isEngineTooOld) return { dockerfile: withoutFrontend(text) };
  throw new UserError(
    `${subject} uses ${feature.name}, for which this engine needs the image ${frontend}, but it cannot pull that; ` +
      "install Docker Engine 23 or newer",
  );
}

/** An entry of `ssh` as its ID and the path of its key or socket, if it has one. */
export function sshSource(entry: string): [id: string, path?: string] {
  const [id = "", path] = entry.split(/=(.*)/s);
  return path === undefined ? [id] : [id, expandHome(path)];
}

function requireSshKeys({ ssh = [] }: Build, subject: string): void {
  for (const entry of ssh) {
    const [id, path] = sshSource(entry);
    if (path === undefined && !process.env["SSH_AUTH_SOCK"]) {
      throw new UserError(
        `${subject}.ssh has ${id}, but no SSH agent runs; start one and add your key, or name the key as ${id}=PATH`,
      );
    }
    if (path !== undefined && !existsSync(path)) {
      throw new UserError(`${subject}.ssh has ${entry}, but there is no such file; name another`);
    }
  }
}
