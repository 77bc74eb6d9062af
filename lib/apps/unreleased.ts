/** The note by which a preview tells people, and the review, of a container that is in the state but not released. */

/** The length of Docker's short container IDs. */
const shortIdLength = 12;

/**
 * @param instance for example `web-1`.
 * @param released the ID of the instance's container in the last successful release, if it had one.
 */
export function unreleasedNote(instance: string, released: string | undefined): string {
  const previous =
    released === undefined ? "" : ` It succeeds ${released.slice(0, shortIdLength)}.`;
  return `${instance} has a container that the last \`up\` did not release.${previous}`;
}

/** The short IDs of the released containers by instance, parsed from the notes among a preview's messages. */
export function parseUnreleasedNotes(
  messages: readonly string[],
): ReadonlyMap<string, string | undefined> {
  const note =
    /^(\S+) has a container that the last `up` did not release\.(?: It succeeds (\S+)\.)?$/;
  const matches = messages.flatMap((message) => [note.exec(message.trim()) ?? []]);
  return new Map(
    matches.flatMap(([, instance, released]) => (instance ? [[instance, released]] : [])),
  );
}
