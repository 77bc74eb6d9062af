import { eventErrors } from "../serf/eventLimits.ts";
import { readAgentOptions } from "./agent.ts";
import { truth } from "./values/kinds.ts";
import { SettingsReader } from "./values/reader.ts";
import { exactString, readString } from "./values/strings.ts";

/** An event that every member with a handler for it runs. */
export interface DeclaredEvent {
  readonly name: string;
  /** Default: empty. */
  readonly payload: string;
  /** The payload for the first member of each group that has several. Default: it has the same as the others. */
  readonly canary?: string;
  /** Whether members receive only the last of several events with this name within 3 s. Default: false. */
  readonly coalesce: boolean;
}

export function readEvents(reader: SettingsReader, key: string): DeclaredEvent[] {
  // The setting `agent` reports its own errors.
  const options = readAgentOptions(new SettingsReader(reader.values), "agent");
  return reader.withinEach(key, "name, payload, canary and coalesce").flatMap((eventReader) => {
    eventReader.refuseOthers(["name", "payload", "canary", "coalesce"]);
    const { name: rawName, payload: rawPayload = "", canary: rawCanary } = eventReader.values;
    const name = readString(eventReader, "name", rawName, exactString);
    const payload = readString(eventReader, "payload", rawPayload, exactString);
    const canary =
      rawCanary === undefined ? payload : readString(eventReader, "canary", rawCanary, exactString);
    const coalesce = eventReader.read("coalesce", false, truth);
    if (name === undefined || payload === undefined || canary === undefined) return [];
    // A canary that could not be sent could not be promoted.
    const errors = [payload, canary].flatMap((text) =>
      eventErrors({ name, payload: Buffer.from(text) }, options),
    );
    for (const error of new Set(errors))
      reader.report(`${eventReader.prefix.slice(0, -1)}: ${error}`);
    return [{ name, payload, ...(canary !== payload && { canary }), coalesce }];
  });
}
