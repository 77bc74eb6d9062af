import { expect, test } from "vitest";
import { parseConnections, mergeServers, parseServers } from "../../../../lib/apps/servers.ts";

const columns = [
  ...["pxname", "svname", "qcur", "scur", "status", "rate"],
  ...["check_status", "check_code", "last_chk", "check_desc", "addr", "eresp", "hrsp_5xx"],
];

const answer = (...rows: string[]) => `# ${columns.join(",")},\n${rows.join(",\n")},\n\n`;

test("the cluster's instances and members with an app are distinguished by name", () => {
  const rows = [
    "web,web-1:0123456789ab:80,0,2,UP,7,L7OK,200,OK,Layer7 check passed,10.0.0.9:80,1,4",
    "own,agent-1_10.0.0.8:81,1,2,no check,0,,,,,10.0.0.8:81",
  ];
  const [own, other] = parseServers(answer(...rows));
  expect(own).toEqual({
    backend: "web",
    member: "web-1",
    address: "10.0.0.9",
    port: 80,
    status: "up",
    check: "",
    sessions: 2,
    rate: 7,
    failed: 5,
  });
  expect(other).toMatchObject({
    member: "agent-1",
    port: 81,
    status: "up",
    check: "",
    sessions: 3,
    failed: 0,
  });
});

test.each([
  [
    "DOWN 1/2,0,L7STS,503,Service Unavailable,Layer7 wrong status",
    "answered 503 Service Unavailable",
  ],
  ["DOWN,0,L4TOUT,,,Layer4 timeout", "Layer4 timeout"],
  [
    'DOWN,0,L4CON,,"Refused, ""again""",Layer4 connection problem',
    'Layer4 connection problem: Refused, "again"',
  ],
  ["MAINT (resolution),0,,,,", "its container does not run"],
])("%s is down, with the reason", (row, check) => {
  const [found] = parseServers(answer(`web,web-1:a:80,0,0,${row},10.0.0.9:80`));
  expect(found).toMatchObject({ status: "down", check, address: "10.0.0.9" });
});

test("an instance that the DNS does not know has no address", () => {
  const row = "web,web-1:a:80,0,0,DOWN,0,L4CON,,Network is unreachable,,255.255.255.255:80";
  expect(parseServers(answer(row))).toMatchObject([
    { status: "down", check: "its container does not run", address: "" },
  ]);
});

test("a removed server gets no more requests", () => {
  const [found] = parseServers(answer("web,web-1_10.0.0.9:80,0,1,MAINT,0,,,,,10.0.0.9:80"));
  expect(found).toMatchObject({ status: "drain", check: "" });
});

test("an instance's requests are summed across balancers, and it is down if any balancer cannot reach it", () => {
  const rows = ["UP,0,L7OK,200,,", "DOWN,0,L4TOUT,,,Layer4 timeout"];
  const answers = rows.map((row) => parseServers(answer(`web,web-1:a:80,2,1,${row},10.0.0.9:80`)));
  const [one] = answers[0]!;
  expect(mergeServers(answers)).toEqual([
    { ...one, status: "down", check: "Layer4 timeout", sessions: 6, failed: 2 * one!.failed },
  ]);
  expect(mergeServers([])).toBeUndefined();
});

test("a balancer without servers has none", () => {
  expect(parseServers(`# ${columns.join(",")},\n`)).toEqual([]);
});

test("the busiest port determines whether another client has to wait", () => {
  const rows = ["stats_in,FRONTEND,1,2000", "http_in,FRONTEND,2000,2000", "db_tcp,FRONTEND,7,2000"];
  const answer = `# pxname,svname,scur,slim,\n${rows.join(",\n")},\n\n`;
  expect(parseConnections(answer)).toEqual({ open: 2000, most: 2000 });
});
