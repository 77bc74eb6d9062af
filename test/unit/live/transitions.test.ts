import { describe, expect, test } from "vitest";
import { appSettings } from "../../../lib/settings/apps/app.ts";
import { balancerSettings, tlsSettings } from "../../../lib/settings/apps/balancer.ts";
import { limitSettings } from "../../../lib/settings/limits.ts";
import { metricsSettings } from "../../../lib/settings/metrics.ts";
import { buildSettings } from "../../../lib/settings/program/build.ts";
import { templateSettings } from "../../../lib/settings/program/templates.ts";
import { workloadSettings } from "../../../lib/settings/program/workload.ts";
import { groupKeys } from "../../../lib/settings/readGroups.ts";
import { table } from "../../../lib/settings/table.ts";
import { modes, samplePlace } from "../../live/transitions/baseStack.ts";
import { disturbanceNamed, disturbancesIn } from "../../live/transitions/disturbances.ts";
import { drawTransitions } from "../../live/transitions/draw.ts";
import { everyday, examplesAt } from "../../live/transitions/examples.ts";
import {
  exampleNames,
  isPossible,
  nameOf,
  transitionNamed,
} from "../../live/transitions/transition.ts";
import { sweepTransitions } from "../../live/transitions/sweep.ts";

const below = (prefix: string, settings: object) =>
  Object.keys(settings).map((key) => prefix + key);

const settings = [
  ...below("", table),
  ...below("limits.", limitSettings),
  ...below("metrics.", metricsSettings),
  ...groupKeys.map((key) => `group.${key}`),
  ...below("workload.", workloadSettings),
  ...below("template.", templateSettings),
  ...below("build.", buildSettings),
  ...below("app.", appSettings),
  ...below("balancer.", balancerSettings),
  ...below("balancer.tls.", tlsSettings),
];

const examples = examplesAt(samplePlace("stack"));

test("every setting has an example or a reason, and every example is that of a setting", () => {
  const covered = new Set(Object.keys(examples).map((name) => name.split("/")[0]));
  expect(covered).toEqual(new Set([...settings, "balancer.tls", "transform"]));
  expect(Object.keys(examples)).toEqual(expect.arrayContaining(everyday));
});

test("at least one mode accepts each example", () => {
  const places = modes.map(samplePlace);
  const refused = exampleNames(places[0]!).filter((name) => {
    const transition = transitionNamed(`${name},forward,default,none,complete`);
    return !places.some((place) => isPossible(transition, place));
  });
  expect(refused).toEqual([]);
});

test("the pass over all settings has each example of one engine once, in a few transitions", () => {
  const place = samplePlace("stack");
  const transitions = sweepTransitions(place);
  const swept = transitions.flatMap(({ examples }) => examples);
  expect(new Set(swept).size).toBe(swept.length);
  expect(exampleNames(place).filter((name) => !swept.includes(name))).toEqual([
    "engines",
    "startAfterPowerLoss",
    "registry",
    "group.on",
  ]);
  expect(transitions.length).toBeLessThan(13);
});

describe.for(modes)("%s", (mode) => {
  const place = samplePlace(mode);

  test("a seed draws the same transitions again, and their names stand for them", () => {
    const drawn = drawTransitions(7, 8, place);
    expect(drawTransitions(7, 8, place)).toEqual(drawn);
    expect(drawTransitions(8, 8, place)).not.toEqual(drawn);
    expect(drawn.map(nameOf).map(transitionNamed)).toEqual(drawn);
  });

  test("each disturbance does something", () => {
    const names = disturbancesIn(mode).flat();
    const idle = names.filter((name) => Object.keys(disturbanceNamed(name, mode)).length === 0);
    expect(idle).toEqual(["none"]);
  });
});
