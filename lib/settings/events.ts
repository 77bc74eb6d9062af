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
  /** Whether members receive only the last of several events with this name within 3 s. Default: false. */
  readonly coalesce: boolean;
}

export function readEvents(reader: SettingsReader, key: string): DeclaredEvent[] {
  // The setting `agent` reports its own errors.
  const options = readAgentOptions(new SettingsReader(reader.values), "agent");
  return reader.withinEach(key, "name, payload and coalesce").flatMap((eventReader) => {
    eventReader.refuseOthers(["name", "payload", "coalesce"]);
    const { name: rawName, payload: rawPayload = "" } = eventReader.values;
    const name = readString(eventReader, "name", rawName, exactString);
    const payload = readString(eventReader, "payload", rawPayload, exactString);
    const coalesce = eventReader.read("coalesce", false, truth);
    if (name === undefined || payload === undefined) return [];
    for (const error of eventErrors({ name, payload: Buffer.from(payload) }, options)) {
      reader.report(`${eventReader.prefix.slice(0, -1)}: ${error}`);
    }
    return [{ name, payload, coalesce }];
  });
}
