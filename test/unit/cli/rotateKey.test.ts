import { expect, test, vi } from "vitest";
import type { CommandStack } from "../../../cli/stack/load.ts";

type Work = (given: Pick<CommandStack, "stack" | "resources">) => Promise<number>;

const rotateKey = vi.hoisted((): { work?: Work } => ({}));

vi.mock("../../../cli/stack/command.ts", () => ({
  command: (_: unknown, work: Work) => {
    rotateKey.work = work;
  },
}));

test("a stack that was stopped is not brought up, also where the backend still has its record", async () => {
  await import("../../../cli/rotateKey.ts");
  await expect(rotateKey.work!({ stack: "dev", resources: [] })).rejects.toThrow(
    "Stack dev is not up; `npm start -- --stack dev` brings it up.",
  );
});
