import { eventErrors } from "../serf/eventLimits.ts";
import { truth } from "./values/kinds.ts";
import type { SettingsReader } from "./values/reader.ts";
import { exactText, readText } from "./strings.ts";

/** An event that is sent after the members have changed. */
export interface DeclaredEvent {
  readonly name: string;
  /** Default: empty. */
  readonly payload: string;
  /** Whether members receive only the last of several events with this name within 3 s. Default: false. */
  readonly coalesce: boolean;
}

export function readEvents(reader: SettingsReader, key: string): DeclaredEvent[] {
  return reader.withinEach(key, "name, payload and coalesce").flatMap((own) => {
    own.refuseOthers(["name", "payload", "coalesce"]);
    const { name: given, payload: content = "" } = own.values;
    const name = readText(own, "name", given, exactText);
    const payload = readText(own, "payload", content, exactText);
    const coalesce = own.read("coalesce", false, truth);
    if (name === undefined || payload === undefined) return [];
    for (const fault of eventErrors({ name, payload: Buffer.from(payload) })) {
      reader.report(`${own.prefix.slice(0, -1)}: ${fault}`);
    }
    return [{ name, payload, coalesce }];
  });
}
