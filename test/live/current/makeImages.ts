/** `makeImages.ts BUSYBOX`: builds the fallback images with that busybox, and with the HAProxy from apt's lists. */
import { makeHaproxyImage, makeSerfBaseImages } from "../../../cli/setup/tools/debianImages.ts";
import { clientEngine } from "../../../lib/docker/engine.ts";

const [busybox] = process.argv.slice(2);
await Promise.all([
  makeSerfBaseImages(clientEngine(), busybox),
  makeHaproxyImage(clientEngine(), busybox),
]);
