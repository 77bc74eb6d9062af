import { expect, test, vi } from "vitest";
import type { CommandStack } from "../../../cli/stack/arguments.ts";

type Work = (given: Pick<CommandStack, "stack" | "resources">) => Promise<number>;

const rotateKey = vi.hoisted((): { work?: Work } => ({}));

vi.mock("../../../cli/stack/arguments.ts", () => ({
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
