import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer, type Server, type ServerResponse } from "node:http";
import { createServer as createSecureServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { toolFolder } from "../../../../../cli/setup/tools/cache.ts";
import {
  checksumIn,
  download,
  fetchText,
  Unreachable,
  downloadTools,
  pinnedReleases,
} from "../../../../../cli/setup/tools/download.ts";
import { UserError } from "../../../../../lib/system/errors.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

/** Long enough for a busy machine. */
const within = { answer: 10_000, silence: 10_000, pause: 1 };

/** Short enough to test a silent server. */
const hardly = { answer: 100, silence: 300, pause: 1 };

let server: Server;
let origin: string;
let answer: (path: string, response: ServerResponse) => void;
let requests: string[];

beforeEach(async () => {
  requests = [];
  server = createServer((request, response) => {
    requests.push(request.url!);
    answer(request.url!, response);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});

afterEach(async () => {
  server.closeAllConnections();
  await new Promise((resolve) => server.close(resolve));
});

const content = Buffer.from("the content of an archive".repeat(1000));
const sha256 = (data: Buffer) => createHash("sha256").update(data).digest("hex");

describe("download", () => {
  const fetchIt = async (sum = sha256(content), patience = within) => {
    const folder = temporaryFolder();
    const file = join(folder, "file");
    await download(`${origin}/file.tgz`, file, sum, patience).catch((error: unknown) => {
      expect(readdirSync(folder)).toEqual([]);
      throw error;
    });
    return readFileSync(file);
  };

  /** Sends the first part of the file, then behaves as the test specifies. */
  const begin = (response: ServerResponse, then?: () => void) => {
    response.writeHead(200, { "content-length": content.length });
    response.write(content.subarray(0, 100), then);
  };

  test("verifies by SHA-256, or by SHA-1 if no better checksum is published", async () => {
    answer = (_, response) => response.end(content);
    const sha1 = createHash("sha1").update(content).digest("hex");
    expect(await fetchIt()).toEqual(content);
    expect(await fetchIt(sha1)).toEqual(content);
    await expect(fetchIt("0".repeat(40))).rejects.toThrow(`has the SHA-1 checksum ${sha1}`);
    await expect(fetchIt("0".repeat(64))).rejects.toThrow(
      new RegExp(`/file.tgz has the SHA-256 checksum ${sha256(content)}, expected 0{64}`),
    );
  });

  test("retries an interrupted transfer at most three times", async () => {
    answer = (_, response) => {
      if (requests.length > 1) response.end(content);
      else begin(response, () => response.destroy());
    };
    expect(await fetchIt()).toEqual(content);
    expect(requests).toHaveLength(2);
    answer = (_, response) => {
      begin(response, () => response.destroy());
    };
    const failure = fetchIt();
    await expect(failure).rejects.toThrow(/broke off \(.+\)\. Run the command again\./);
    await expect(failure).rejects.toBeInstanceOf(UserError);
    expect(requests).toHaveLength(5);
  });

  test("treats a stalled transfer as interrupted", async () => {
    answer = (_, response) => {
      begin(response);
    };
    await expect(fetchIt(undefined, { ...hardly, answer: 10_000 })).rejects.toThrow(
      /broke off \(no answer for 0\.3 s\)/,
    );
  });

  test("does not wait for a server that does not answer", async () => {
    answer = () => undefined;
    const start = Date.now();
    await expect(fetchIt(undefined, hardly)).rejects.toThrow(Unreachable);
    await expect(fetchText(`${origin}/list`, hardly)).rejects.toThrow(
      /no answer for 0\.4 s, after 3 attempts/,
    );
    expect(Date.now() - start).toBeLessThan(5_000);
  });

  test.each([
    ["answers 503", (response: ServerResponse) => response.writeHead(503).end()],
    ["answers 429", (response: ServerResponse) => response.writeHead(429).end()],
    ["cuts the connection", (response: ServerResponse) => response.destroy()],
  ])("tries again if the server %s, and says so if it keeps doing that", async (_, fail) => {
    answer = (_, response) => (requests.length < 3 ? fail(response) : response.end(content));
    expect(await fetchIt()).toEqual(content);
    answer = (_, response) => fail(response);
    const failure = fetchText(`${origin}/list`, within);
    await expect(failure).rejects.toThrow(/\/list: .+, after 3 attempts$/);
    await expect(failure).rejects.toBeInstanceOf(Unreachable);
  });

  test("waits longer for a server that has missed the first timeout", async () => {
    answer = (_, response) => setTimeout(() => response.end("late"), 450);
    expect(await fetchText(`${origin}/list`, { ...within, answer: 400 })).toBe("late");
  });

  test("an untrusted certificate is an error that names the fix, and no reason for a fallback", async () => {
    const pem = join(temporaryFolder(), "server.pem");
    const key = [
      "-newkey",
      "ec",
      "-pkeyopt",
      "ec_paramgen_curve:prime256v1",
      "-nodes",
      "-keyout",
      pem,
    ];
    const cert = execFileSync("openssl", ["req", "-x509", ...key, "-subj", "/CN=test"], {
      stdio: "pipe",
    });
    const secure = createSecureServer({ key: readFileSync(pem), cert });
    onTestFinished(() => void secure.close());
    await once(secure.listen(0, "127.0.0.1"), "listening");
    const failure = fetchText(
      `https://127.0.0.1:${(secure.address() as AddressInfo).port}/`,
      within,
    );
    await expect(failure).rejects.toThrow(/certificate of 127.0.0.1.* NODE_EXTRA_CA_CERTS/);
    await expect(failure).rejects.toBeInstanceOf(UserError);
  });

  test("treats a missing file or server as unreachable", async () => {
    answer = (_, response) => response.writeHead(404).end();
    await expect(fetchIt()).rejects.toThrow(/the server answers 404/);
    expect(requests).toHaveLength(1);
    await expect(fetchText("http://127.0.0.1:1/", within)).rejects.toThrow(Unreachable);
  });

  test("blames the disk and not the transfer when the file cannot be written", async () => {
    answer = (_, response) => response.end(content);
    const file = join(temporaryFolder(), "no", "file");
    await expect(download(`${origin}/file.tgz`, file, sha256(content), within)).rejects.toThrow(
      /ENOENT/,
    );
    expect(requests).toHaveLength(1);
  });
});

describe("the checksum of a file", () => {
  const url = "https://example.com/x/file.tgz";
  const sum = "a".repeat(64);

  test.each([
    ["Pulumi's command line", `${"b".repeat(64)}  other.tgz\n${sum}  file.tgz\n`],
    ["its plugins", `${"d".repeat(40)}  ./other.tgz\n${sum.slice(24)}  ./file.tgz\n`],
    ["another tool", `${sum.toUpperCase()} *file.tgz`],
  ])("is found in the list of %s", (_, list) => {
    expect(checksumIn(list, url)).toMatch(/^a+$/);
  });

  test.each(["", `${sum}  file.tgz.sig`, "short  file.tgz", "<html>file.tgz</html>"])(
    "is not in %j",
    (list) => {
      expect(() => checksumIn(list, url)).toThrow(UserError);
    },
  );
});

describe("the official releases", () => {
  /** An archive with one program in a folder, as in the releases. */
  function archiveOf(program: string): Buffer {
    const folder = temporaryFolder();
    mkdirSync(join(folder, "pulumi"), { recursive: true });
    writeFileSync(join(folder, "pulumi", program), program);
    return execFileSync("tar", ["-czf", "-", "-C", folder, "."]);
  }

  test("are verified, unpacked and moved to where Pulumi finds them", async () => {
    const programs = ["pulumi", "pulumi-resource-docker", "pulumi-resource-command"];
    const archives = new Map(programs.map((name) => [`/${name}.tgz`, archiveOf(name)]));
    const sums = [...archives].map(([file, data]) => `${sha256(data)}  ${file.slice(1)}\n`);
    answer = (path, response) => response.end(archives.get(path) ?? sums.join(""));
    const releases = programs.map((name) => ({
      archive: `${origin}/${name}.tgz`,
      checksums: `${origin}/${name}-checksums.txt`,
    }));
    const folder = temporaryFolder();
    await downloadTools(folder, releases, new AbortController().signal, within);
    const { bin, home, plugins } = toolFolder(folder);
    expect(readFileSync(join(bin, "pulumi"), "utf8")).toBe("pulumi");
    expect(readdirSync(join(home, "plugins")).sort()).toEqual([
      "resource-command-v1.2.1",
      "resource-docker-v5.2.0",
    ]);
    expect(plugins.every((plugin) => existsSync(plugin))).toBe(true);
    expect(readdirSync(folder).sort()).toEqual(["bin", "home"]);
  });

  test("have the URLs where Pulumi publishes them for the platform", () => {
    expect(pinnedReleases("linux", "x64")).toEqual([
      {
        archive: "https://get.pulumi.com/releases/sdk/pulumi-v3.281.0-linux-x64.tar.gz",
        checksums:
          "https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-3.281.0-checksums.txt",
      },
      {
        archive:
          "https://github.com/pulumi/pulumi-docker/releases/download/v5.2.0/pulumi-resource-docker-v5.2.0-linux-amd64.tar.gz",
        checksums:
          "https://github.com/pulumi/pulumi-docker/releases/download/v5.2.0/pulumi-docker_5.2.0_checksums.txt",
      },
      {
        archive:
          "https://github.com/pulumi/pulumi-command/releases/download/v1.2.1/pulumi-resource-command-v1.2.1-linux-amd64.tar.gz",
        checksums:
          "https://github.com/pulumi/pulumi-command/releases/download/v1.2.1/pulumi-command_1.2.1_checksums.txt",
      },
    ]);
  });
});
