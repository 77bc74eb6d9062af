/**
 * The part of Pulumi Cloud's HTTP API that the CLI needs to deploy a stack, on loopback. It keeps states in memory, and does not
 * really encrypt. Source: https://github.com/pulumi/pulumi/blob/v3.276.0/pkg/backend/httpstate/client/api_endpoints.go
 */
import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { gunzipSync } from "node:zlib";

interface Deployment {
  readonly resources?: readonly unknown[];
}

interface Body {
  readonly stackName: string;
  readonly deployment: Deployment;
  readonly plaintext: string;
  readonly ciphertext: string;
  readonly plaintexts: readonly string[];
  readonly ciphertexts: readonly string[];
}

const notFound = { code: 404, message: "Not found" };

const conflict = (reason: string) => ({ code: 409, message: `Conflict: ${reason}` });

/** The user `anna` has a personal organization, which is her default, and is a member of `acme`. */
export class Cloud {
  /** By `ORG/NAME`. */
  readonly states = new Map<string, Deployment>();
  /** The stacks that requests have named, as `ORG/NAME`. */
  readonly touched = new Set<string>();
  /** How many of the next updates are rejected, as while another stack of an individual account is updated. */
  rejections = 0;
  /** The GitHub run of an update that is in progress until it is cancelled. */
  activeRun: string | undefined;
  #tags: object = {};
  readonly #server = createServer((request, response) => {
    void readBody(request).then((body) => {
      const { pathname } = new URL(request.url!, "http://localhost");
      const answer = this.#answer(request.method!, pathname, body);
      const reply: { readonly code?: number } = answer ?? notFound;
      response.writeHead(reply.code ?? 200, { "Content-Type": "application/json" });
      response.end(JSON.stringify(reply));
    });
  });

  /** Returns the variables of a user who is logged in. */
  async start(): Promise<Record<string, string>> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
    const { port } = this.#server.address() as AddressInfo;
    return { PULUMI_BACKEND_URL: `http://127.0.0.1:${port}`, PULUMI_ACCESS_TOKEN: "any" };
  }

  stop(): void {
    this.#server.close();
  }

  #answer(method: string, path: string, body: Body): object | undefined {
    if (path === "/api/capabilities") return { capabilities: [] };
    if (path === "/api/user") return { githubLogin: "anna" };
    if (path === "/api/user/organizations/default") return { gitHubLogin: "anna" };
    if (path === "/api/user/stacks")
      return { stacks: [...this.states.keys()].map((stack) => this.#summary(stack)) };
    const [, organization, name, action = ""] =
      /^\/api\/stacks\/([^/]+)\/serf(?:\/([^/]+)(?:\/(.*))?)?$/.exec(path) ?? [];
    if (organization === undefined) return undefined;
    if (method === "HEAD") return {};
    const stack = `${organization}/${name ?? body.stackName}`;
    this.touched.add(stack);
    if (name === undefined) this.states.set(stack, {});
    if (!this.states.has(stack)) return undefined;
    if (/(checkpoint|import)$/.test(action)) this.states.set(stack, body.deployment);
    if (action === "tags") this.#tags = body;
    if (action.endsWith("/cancel")) this.activeRun = undefined;
    if (action === "update" && this.activeRun !== undefined)
      return conflict("Another update is currently in progress.");
    if (action === "update" && this.rejections-- > 0)
      return conflict("Individual user accounts do not support concurrent updates.");
    const { plaintext, ciphertext, plaintexts, ciphertexts } = body;
    switch (action) {
      case "":
        return { ...this.#summary(stack), tags: this.#tags, activeUpdate: "1" };
      case "updates": {
        const result = this.activeRun === undefined ? "succeeded" : "in-progress";
        const environment = { "ci.build.id": this.activeRun };
        return { updates: [{ kind: "update", result, environment }] };
      }
      case "export":
        return { version: 3, deployment: this.states.get(stack) };
      case "encrypt":
        return { ciphertext: plaintext };
      case "decrypt":
        return { plaintext: ciphertext };
      case "batch-encrypt":
        return { ciphertexts: plaintexts };
      case "batch-decrypt":
        return { plaintexts: Object.fromEntries(ciphertexts.map((text) => [text, text])) };
      case "updates/latest":
        return undefined;
      default:
        // One answer serves for creating, starting, renewing and polling an update.
        return { updateID: "1", version: 1, token: "lease", status: "succeeded" };
    }
  }

  #summary(stack: string): object {
    const [orgName, stackName] = stack.split("/");
    const resourceCount = this.states.get(stack)!.resources?.length ?? 0;
    return { orgName, projectName: "serf", stackName, resourceCount };
  }
}

async function readBody(request: IncomingMessage): Promise<Body> {
  const data = await buffer(request);
  const isCompressed = request.headers["content-encoding"] === "gzip";
  return JSON.parse((isCompressed ? gunzipSync(data) : data).toString() || "{}") as Body;
}
