/** The setting `metrics`: where the seed's Prometheus endpoint is published. */
import { isIPv4 } from "node:net";
import { loopback } from "./advertise.ts";
import { replacesSeed } from "./values/effects.ts";
import { json, optionalText, text, wholeNumber } from "./values/kinds.ts";

/** The port in the seed's container. */
export const metricsPort = 9746;

export interface Metrics {
  readonly address: string;
  readonly port: number;
}

const portForm = wholeNumber(1, 65535);

export const metricsSettings = {
  port: optionalText({
    ...portForm,
    description: `The host port that serves /metrics, for example ${metricsPort}`,
    meaning: "none; it is required",
    change: replacesSeed,
    sharing: "printOnly",
  }),
  address: text({
    description: "The host address on which the metrics are published, without authentication",
    default: loopback,
    allowed: "an IPv4 address of the host",
    parse: (received) => (isIPv4(received) ? received : undefined),
    change: replacesSeed,
    sharing: "printOnly",
  }),
};

export const metricsSetting = json<Metrics | undefined>("object", {
  argument: "SerfMetricsArgs",
  description: "Prometheus metrics of the cluster, which the seed serves",
  meaning: "none",
  allowed: "a map with port and address",
  change: replacesSeed,
  read: (parent, key) => {
    const reader = parent.within(key, "a map with port and address");
    if (Object.keys(reader.values).length === 0) return undefined;
    reader.refuseOthers(Object.keys(metricsSettings));
    const port = reader.readRequired("port", portForm);
    const address = metricsSettings.address.read(reader, "address");
    return port === undefined ? undefined : { address, port };
  },
  sharing: "printOnly",
  parts: metricsSettings,
});

/** In the form of `publishedPorts`; empty without metrics. */
export function metricsPorts({ metrics }: { readonly metrics: Metrics | undefined }) {
  const inSeed = { setting: "metrics.port", protocol: "tcp", internal: metricsPort } as const;
  return metrics ? [{ ...inSeed, ...metrics }] : [];
}
