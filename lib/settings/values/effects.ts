/** What the change of a setting does to a running stack, for the settings' descriptions. */
export const noEffect = "nothing restarts";

export const allContainers = "the agent containers are replaced; apps keep running";

/** The effect of changing a setting that an app's containers are created from. */
export const newInstances = "new instances start; the old ones stop once the new ones are healthy";

export const reloadsBalancer = "the balancer reloads";

export const replacesSeed = "the seed is replaced";

/** Like {@link newInstances}, for apps whose old and new instances must not overlap. */
export const successors = "the old instances stop before their replacements start";
