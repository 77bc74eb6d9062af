import { expect, test } from "vitest";
import { parsePeers, statusFailure } from "../../../../lib/apps/instances.ts";

test.each([
  ["HTTP/1.1 200 OK\r\n", undefined],
  ["HTTP/1.0 302 Found\r\n", undefined],
  ["HTTP/1.1 204 \r\n", undefined],
  ["HTTP/1.1 404 Not Found\r\n", "answers with 404 Not Found"],
  ["HTTP/1.1 500 cannot reach postgres://shop:s3cret@db\r\n", "answers with 500"],
  ["HTTP/1.1 503\r\n", "answers with 503"],
  ["220 mail.example ESMTP\r\n", "does not answer by HTTP"],
  ["", "does not answer by HTTP"],
])("%j", (line, expected) => {
  expect(statusFailure(line)).toBe(expected);
});

test("the addresses to which a container is connected are read from the kernel's list", () => {
  const text = `\
  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
   0: 0100007F:1F91 00000000:0000 0A 00000000:00000000 00:00000000 00000000  7946        0 84230 1
   1: 070A1FAC:A3F2 E50A1FAC:0BB8 01 00000000:00000000 00:00000000 00000000  7946        0 84231 1
   2: 070A1FAC:A3F4 E50A1FAC:0BB8 06 00000000:00000000 00:00000000 00000000     0        0 0 3
   3: 070A1FAC:1F90 010A1FAC:DDDE 01 00000000:00000000 00:00000000 00000000  7946        0 84233 1
   4: 070A1FAC:A3F6 E60A1FAC:0BB8 02 00000001:00000000 01:00000042 00000000  7946        0 84234 2
`;
  expect(parsePeers(text)).toEqual(["172.31.10.229", "172.31.10.1", "172.31.10.230"]);
});
