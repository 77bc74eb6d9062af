/**
 * The engine's format for the output of a program without a terminal: frames with a header of 8 bytes, of which the
 * first is the stream's number and the last four are the frame's length.
 *
 * Source: https://docs.docker.com/reference/api/engine/version/v1.41/#tag/Container/operation/ContainerAttach
 */

export interface Streams<Content> {
  readonly stdout: Content;
  readonly stderr: Content;
}

/** Returns a function that takes consecutive chunks, and separates the streams in the frames that each one completes. */
export function frameReader(): (chunk: Buffer) => Streams<Buffer> {
  let incomplete: Buffer = Buffer.alloc(0);
  return (chunk) => {
    const bytes = Buffer.concat([incomplete, chunk]);
    const contents = { stdout: [] as Buffer[], stderr: [] as Buffer[] };
    let offset = 0;
    while (offset + 8 <= bytes.length) {
      const end = offset + 8 + bytes.readUInt32BE(offset + 4);
      if (end > bytes.length) break;
      contents[bytes[offset] === 2 ? "stderr" : "stdout"].push(bytes.subarray(offset + 8, end));
      offset = end;
    }
    incomplete = bytes.subarray(offset);
    return { stdout: Buffer.concat(contents.stdout), stderr: Buffer.concat(contents.stderr) };
  };
}
