import { once } from "node:events";
import { type ClientRequest, type IncomingMessage, request } from "node:http";
import { request as requestSecurely } from "node:https";
import { text } from "node:stream/consumers";
import { TLSSocket } from "node:tls";

/** Sends a request to a port of this machine over a connection of its own. */
export async function ask(
  port: number,
  path = "/",
  method = "GET",
  headers: Readonly<Record<string, string>> = {},
) {
  const place = { host: "127.0.0.1", port, path, method, headers, agent: false };
  const answer = await answerTo(request(place));
  const output = (await text(answer)).trim();
  return { status: answer.statusCode!, text: output, headers: answer.headers };
}

/**
 * Requests a site over HTTPS, like a browser that trusts the given certificate.
 *
 * @param place where to connect, whatever the name resolves to.
 * @param ca the trusted certificate, in PEM.
 * @returns the response, and the serial number of the server's certificate.
 */
export async function askSecurely(
  site: string,
  place: { readonly host: string; readonly port: number },
  ca: string,
) {
  const options = { ...place, servername: site, headers: { host: site }, ca, agent: false };
  const answer = await answerTo(requestSecurely(options));
  const { socket } = answer;
  const serial = socket instanceof TLSSocket ? socket.getPeerCertificate().serialNumber : "";
  const output = (await text(answer)).trim();
  if (answer.statusCode !== 200) throw new Error(`status ${answer.statusCode!}: ${output}`);
  return { text: output, serial };
}

async function answerTo(sent: ClientRequest): Promise<IncomingMessage> {
  // An error after the response headers is emitted on the response as well.
  sent.on("error", () => undefined);
  sent.setTimeout(20_000, () => sent.destroy(new Error("no answer"))).end();
  const [answer] = (await once(sent, "response")) as [IncomingMessage];
  return answer;
}
