import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { noUsedAddresses, type UsedAddresses } from "../../../../../../lib/settings/allocate.ts";
import { reserve } from "../../../../../../lib/cluster/observe/taken.ts";
import { planSubnet } from "../../../../../../lib/docker/subnet.ts";
import { startTimeOf } from "../../../../../../lib/system/startTime.mjs";
import { pause } from "../../../../../../lib/system/run.ts";

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "serf-reservations-"));
});

afterEach(() => {
  rmSync(folder, { recursive: true });
});

const choice = { subnet: planSubnet("10.83.1.0/24")!, gossipPort: 23001, rpcPort: 24001 };
const taken: UsedAddresses = { subnets: ["10.83.1.0/24"], ports: new Set([23001, 24001]) };

function file(pid: number): string {
  return join(folder, `${pid}.json`);
}

/** The reserved addresses that the next caller sees. */
async function reserved(): Promise<UsedAddresses> {
  let received = noUsedAddresses;
  await reserve((others) => {
    received = others;
    return Promise.resolve(choice);
  }, folder);
  return received;
}

test("a choice is reserved while its process runs", async () => {
  expect(await reserved()).toEqual(noUsedAddresses);
  expect(await reserved()).toEqual(taken);
  expect(readdirSync(folder)).toHaveLength(2);
});

test("each choice of a process is reserved", async () => {
  await reserved();
  const other = { subnet: planSubnet("10.83.2.0/24")!, gossipPort: 23002, rpcPort: 24002 };
  await reserve(() => Promise.resolve(other), folder);
  const { subnets, ports } = await reserved();
  expect([...subnets].sort()).toEqual(["10.83.1.0/24", "10.83.2.0/24"]);
  expect(ports.size).toBe(4);
});

test("the reservation of an exited process, or of an earlier process with the same pid, is removed", async () => {
  const textOf = (born?: string) => JSON.stringify({ born, subnet: "10.83.9.0/24", ports: [] });
  const born = startTimeOf(process.pid);
  // No process can have this pid.
  writeFileSync(file(2 ** 30), textOf(born));
  // Only Linux tells the start times of two processes apart.
  writeFileSync(file(process.ppid), textOf(process.platform === "linux" ? born : "earlier"));
  writeFileSync(file(2 ** 30 + 1), '{"born":');
  expect(await reserved()).toEqual(noUsedAddresses);
  const [own = "", ...others] = readdirSync(folder);
  expect([Number.parseInt(own), others]).toEqual([process.pid, []]);
});

test("only one process chooses at a time", async () => {
  let choosing = 0;
  let most = 0;
  const choose = async () => {
    most = Math.max(most, ++choosing);
    await pause(50);
    choosing--;
    return choice;
  };
  await Promise.all([1, 2, 3].map(() => reserve(choose, folder)));
  expect(most).toBe(1);
});

test("a choice that fails reserves nothing and frees the lock", async () => {
  await expect(reserve(() => Promise.reject(new Error("a fault")), folder)).rejects.toThrow(
    "a fault",
  );
  expect(existsSync(file(process.pid))).toBe(false);
  expect(await reserved()).toEqual(noUsedAddresses);
});

test("does not fail if the folder cannot be created", async () => {
  const blocked = join(folder, "a file");
  writeFileSync(blocked, "");
  expect(await reserve(() => Promise.resolve(choice), join(blocked, "folder"))).toBe(choice);
  expect(readFileSync(blocked, "utf8")).toBe("");
});
