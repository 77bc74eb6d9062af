import { declareApps } from "./declareApps.ts";
import { declareAppServices } from "./declareAppServices.ts";
import { createAppsLayer } from "./layer.ts";

/** The apps and the balancer. The layer declares nothing for a stack that has neither. */
export const appsLayer = {
  create: createAppsLayer,
  declareOnContainers: declareApps,
  declareOnServices: declareAppServices,
};
