/**
 * The status lines of failed health checks. An app can put anything into the reason phrase, such as an exception with
 * its database's URL, and a balancer does not know the app's secrets. So only a standard phrase is shown.
 */

// An import statement would also load the client for `fetch`; see lib/docker/connection.ts.
const { STATUS_CODES: standardPhrases } = process.getBuiltinModule("node:http");

/** For example `404 Not Found`. */
export function describeStatus(code: string, phrase: string): string {
  const isStandard = phrase.toLowerCase() === standardPhrases[code]?.toLowerCase();
  return isStandard ? `${code} ${phrase}` : code;
}

/** Applies {@link describeStatus} to the reports of `docker/balancer/report.go`, one on each line. */
export function withoutCustomReasons(reports: string): string {
  return reports.replaceAll(
    /answered (\d{3}) ([^\n]*)/g,
    (_, code: string, phrase: string) => `answered ${describeStatus(code, phrase)}`,
  );
}
