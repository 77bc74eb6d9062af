import { expect, test, vi } from "vitest";
import { Clone, type State } from "../../../support/walk/clone.ts";
import { EngineModel } from "../../../support/walk/engineModel.ts";

const running = vi.hoisted((): { clone?: Clone } => ({}));
/** The number of containers each time app data was copied. */
const copies = vi.hoisted((): number[] => []);

vi.mock("../../../../../lib/migrations/anonymousData.ts", () => ({
  migrateAnonymousVolumes: (
    _: unknown,
    { "serf.state": state }: Readonly<Record<string, string>>,
  ) => {
    const containers = running.clone!.engine.of("container");
    copies.push(containers.filter(({ labels }) => labels["serf.state"] === state).length);
    return Promise.resolve();
  },
}));
vi.mock("../../../../../cli/pulumi/deploy.ts", () => ({
  deploy: () => Promise.resolve(running.clone!.destroy()),
}));
vi.mock("../../../../../cli/backend/runPulumi.ts", async (original) => ({
  ...(await original<object>()),
  runPulumi: (args: readonly string[], _: unknown, { input = "" } = {}) => {
    const state = running.clone!.state!;
    if (args[1] === "import") {
      Object.assign(state, (JSON.parse(input) as { readonly deployment: State }).deployment);
    }
    return Promise.resolve(JSON.stringify({ deployment: state }));
  },
}));

test.each(["there", "lost"])(
  "data that the engine would delete with an app is copied first, unless it is to be removed (state: %s)",
  async (state) => {
    vi.spyOn(console, "log").mockReturnValue();
    const copiedByStop = async (removesData: boolean, retainData = false) => {
      const clone = new Clone(
        new EngineModel(() => undefined),
        new URL(".", import.meta.url).href,
        new Map(),
      );
      running.clone = clone;
      copies.length = 0;
      clone.retainData = retainData;
      await clone.up({ kind: "done", made: 0 });
      if (state === "lost") clone.states.clear();
      await clone.stop(true, removesData);
      expect(clone.engine.of("container")).toEqual([]);
      return [...copies];
    };
    expect(await copiedByStop(false)).toEqual([3]);
    expect(await copiedByStop(true)).toEqual([]);
    // The setting overrules the option.
    expect(await copiedByStop(true, true)).toEqual([3]);
  },
);
