/**
 * The page of `npm run status -- --serve`. Data from members and apps is only ever set as text, never as markup.
 *
 * @import { MemberStatus } from "../status/members.ts"
 * @import { PageState } from "../status/pageServer.ts"
 */

/** How many samples the request rate graph shows. */
const curveLength = 60;

/** Seconds after which the status counts as unknown. */
const maxAge = 10;

/** Milliseconds without a heartbeat after which the connection is opened again. */
const maxSilence = 6000;

/** The text of each type of event, with `%` for the names. @type {Record<string, string>} */
const eventTexts = {
  user: "Event % was sent",
  query: "Query % was sent",
  "member-join": "% joined",
  "member-leave": "% left",
  "member-failed": "% failed",
  "member-update": "The tags of % changed",
  "member-reap": "The cluster forgot %",
  "container-start": "Container % started",
  "container-die": "Container % exited",
  "container-pause": "Container % was paused",
  "container-unpause": "Container % was resumed",
  "container-destroy": "Container % was removed",
};

/** @type {PageState} */
let state;
/** When the status was read, by this browser's clock; 0 before the first one. */
let observedAt = 0;
let isConnected = true;
/** The name of the member whose details are shown. */
let selected = "";
/** The request rates of the last polls, the newest last. @type {number[]} */
const curve = [];

/** @param {string} selector @param {ParentNode} within */
const find = (selector, within = document) =>
  /** @type {HTMLElement} */ (within.querySelector(selector));

/**
 * Sets an element's text only if it changed, because a screen reader would announce it again.
 *
 * @param {string} selector @param {string} text @param {ParentNode} [within]
 */
function setText(selector, text, within) {
  const element = find(selector, within);
  if (element.textContent !== text) element.textContent = text;
}

/** Like {@link setText}, and shows what is between backticks as code. @param {HTMLElement} element @param {string} text */
function setSentence(element, text) {
  if (element.dataset["text"] === text) return;
  element.dataset["text"] = text;
  const code = (/** @type {string} */ textContent) =>
    Object.assign(document.createElement("code"), { textContent });
  element.replaceChildren(
    ...text.split(/`([^`]+)`/).map((part, at) => (at % 2 ? code(part) : part)),
  );
}

const age = () => Math.floor((Date.now() - observedAt) / 1000);
const isStale = () => !isConnected || age() >= maxAge;

/**
 * Renders a list from a template. Items that remain keep their elements, and therefore the focus.
 *
 * @template T
 * @param {Element} parent
 * @param {string} template
 * @param {readonly (readonly [key: string, item: T])[]} items
 * @param {(element: HTMLElement, item: T, key: string) => void} fill
 */
function renderList(parent, template, items, fill) {
  const old = /** @type {HTMLElement[]} */ ([...parent.children]);
  const kept = new Map(old.map((element) => [element.dataset["key"], element]));
  const keys = new Set(items.map(([key]) => key));
  for (const element of old) if (!keys.has(element.dataset["key"] ?? "")) element.remove();
  for (const [index, [key, item]] of items.entries()) {
    const { content } = /** @type {HTMLTemplateElement} */ (find(`#${template}`));
    const copy = () => /** @type {HTMLElement} */ (content.firstElementChild?.cloneNode(true));
    const element = kept.get(key) ?? copy();
    element.dataset["key"] = key;
    const current = parent.children[index] ?? null;
    if (current !== element) parent.insertBefore(element, current);
    fill(element, item, key);
  }
}

/** @param {Element} parent @param {readonly (readonly [string, string])[]} rows */
function renderRows(parent, rows) {
  const items = rows.map((row, index) => /** @type {const} */ ([`${index}`, row]));
  renderList(parent, "row", items, (element, [name, text]) => {
    setText("small", name, element);
    setText("span", text, element);
  });
}

/** @param {string} name */
const shortName = (name) =>
  name.startsWith(state.prefix) ? name.slice(state.prefix.length) : name;

/** @param {readonly (number | undefined)[]} numbers */
const sum = (numbers) =>
  numbers.reduce((/** @type {number} */ total, value) => total + (value ?? 0), 0);

/** How another agent sees a member. @param {number | string} latency */
function formatLatency(latency) {
  if (typeof latency === "number") return `${latency.toFixed(latency < 1 ? 2 : 1)} ms`;
  return latency === "unknown" ? latency : `sees it as ${latency}`;
}

/** Without the role, which is the group's heading. @param {MemberStatus} member */
const formatTags = ({ tags }) =>
  Object.entries(tags)
    .flatMap(([key, value]) => (key === "role" ? [] : `${key}=${value}`))
    .sort()
    .join(", ");

/**
 * A member is unhealthy if it does not do its work, and degraded if it does so despite a failure.
 *
 * @param {MemberStatus} member
 * @returns {[health: "healthy" | "degraded" | "unhealthy" | "unknown", summary: string]}
 */
function healthOf({ name, status, app, workload, seenBy }) {
  if (app?.status === "drain") return ["degraded", "app draining"];
  if (app && !["up", "running"].includes(app.status)) return ["unhealthy", `app ${app.status}`];
  if (!["alive", "unknown"].includes(status))
    return app ? ["degraded", `agent ${status}, app ${app.status}`] : ["unhealthy", status];
  if (workload?.isReady === false) return ["unhealthy", "not ready"];
  const isSilent = state.status.members.some((other) => other.seenBy[name] === "unknown");
  if (status === "unknown" || isSilent) return ["unknown", "unknown: no answer"];
  const statuses = Object.values(seenBy).filter((latency) => typeof latency === "string");
  if (statuses.some((seen) => !["alive", "unknown"].includes(seen)))
    return ["degraded", "not seen by all"];
  const idle = app?.status ?? (workload ? "ready" : status);
  return ["healthy", app?.rate === undefined ? idle : `${app.rate} requests/s`];
}

/** @param {HTMLElement} element @param {MemberStatus} member */
function showMember(element, member) {
  const { name } = member;
  const [health, summary] = healthOf(member);
  const button = /** @type {HTMLButtonElement} */ (element.firstElementChild);
  button.dataset["state"] = isStale() ? "unknown" : health;
  button.ariaPressed = String(name === selected);
  // The other buttons are reached with the arrow keys.
  button.tabIndex = name === (selected || state.status.members[0]?.name) ? 0 : -1;
  button.onclick = () => select(name === selected ? "" : name);
  setText("b", shortName(name), button);
  setText("span", summary, button);
  setText("small", formatTags(member), button);
}

/** @param {HTMLElement} element @param {readonly MemberStatus[]} members @param {string} group */
function showGroup(element, members, group) {
  const rates = members.flatMap(({ app }) => app?.rate ?? []);
  element.classList.toggle("busy", rates.length > 0);
  setText("h3", group, element);
  const up = members.filter((member) => ["healthy", "degraded"].includes(healthOf(member)[0]));
  // Only the rate of a whole group has the requests that reached no instance.
  const whole = state.status.groups.find(
    (found) => found.group === group && found.expected === members.length,
  );
  const load = rates.length > 0 ? ` · ${whole?.app?.rate ?? sum(rates)} requests/s` : "";
  setText("small", `${up.length} of ${members.length} up${load}`, element);
  const items = members.map((member) => /** @type {const} */ ([member.name, member]));
  renderList(find("ul", element), "member", items, showMember);
}

/** @param {NonNullable<MemberStatus["app"]>} app */
const describeApp = ({ status, image = "your own" }) =>
  status === "removed" ? status : `${status}, ${image}`;

function showDetail() {
  const member = state.status.members.find(({ name }) => name === selected);
  find("#detail").hidden = member === undefined;
  if (member === undefined) return;
  const { name, memberName = name, address, port, status, app, workload, seenBy } = member;
  const latencies = Object.entries(seenBy).map(
    ([from, latency]) => `${shortName(from)} ${formatLatency(latency)}`,
  );
  setText("#detail h2", memberName);
  renderRows(find("#detail ul"), [
    ["member", `${status} at ${address}${port === undefined ? "" : `:${port}`}`],
    workload ? ["workload", workload.failure ?? "ready"] : ["app", app ? describeApp(app) : "none"],
    ...(app?.failed === undefined
      ? []
      : [/** @type {const} */ (["failed", `${app.failed} requests`])]),
    ["tags", formatTags(member) || "none"],
    ["gossip latency", latencies.join("\n")],
  ]);
}

function showHeadline() {
  const title = isStale() ? "The status is unknown." : state.title;
  document.body.dataset["state"] = isStale()
    ? "unknown"
    : state.isHealthy
      ? "healthy"
      : "unhealthy";
  document.title = title.replaceAll("`", "");
  setSentence(find("h1"), title);
  const silent = isConnected ? "Docker or the cluster" : "The command that serves this page";
  const time = age() < 120 ? `${age()} s` : `${Math.floor(age() / 60)} min`;
  setText(
    "#age",
    `${isStale() ? `${silent} does not answer. ` : ""}${observedAt ? `Updated ${time} ago.` : ""}`,
  );
}

function show() {
  const { notes, status, siteUrl = "", events } = state;
  const { members, groups, otherMembers = [] } = status;
  showHeadline();
  Object.assign(find("#site"), { href: siteUrl, hidden: siteUrl === "" });
  setText("#site", siteUrl);
  // The expected members come first. Unlike a group's count, their status does not wait for Serf to notice a stopped container.
  const expected = sum(groups.map((group) => group.expected));
  const alive = members.slice(0, expected).filter((member) => member.status === "alive").length;
  const requests = /** @type {[string, string][]} */ ([
    ["requests/s", String(curve.at(-1))],
    ["failed requests", String(sum(groups.map(({ app }) => app?.failed)))],
  ]);
  // Without a balancer that answers, nothing is known about requests.
  const hasRequests = groups.some(({ app }) => app?.rate !== undefined);
  find("svg").toggleAttribute("hidden", !hasRequests);
  find("#sums").hidden = groups.length === 0;
  renderRows(find("#sums"), [
    ["members", `${alive} of ${expected}`],
    ...(hasRequests ? requests : []),
  ]);
  const items = notes.map((note) => /** @type {const} */ ([note.text, note.details]));
  renderList(find("#notes"), "note", items, (element, details, text) => {
    setSentence(find("p", element), text);
    const sentences = [...new Set(details).entries()];
    renderList(find("ul", element), "sentence", sentences, setSentence);
  });
  const hosts = Map.groupBy(members, ({ host = "Docker host" }) => host);
  renderList(find("main"), "host", [...hosts], (element, hostMembers, host) => {
    setText("h2", host, element);
    const byGroup = Map.groupBy(hostMembers, ({ group }) => group);
    renderList(find("div", element), "group", [...byGroup], showGroup);
  });
  showDetail();
  find("#others").hidden = otherMembers.length === 0;
  renderRows(
    find("#others ul"),
    otherMembers.map(({ name, address, status }) => [status, `${name} at ${address}`]),
  );
  renderRows(
    find("#events"),
    events.map(({ time, type, names, fingerprint }) => {
      const shown = ["user", "query"].includes(type) ? names : names.slice(0, 3).map(shortName);
      const subject = shown.join(", ") + (names.length > 3 ? ", …" : "");
      const text = (eventTexts[type] ?? `${type} %`).replace("%", () => subject);
      const payload = fingerprint ? `, with a hidden payload (fingerprint ${fingerprint})` : "";
      return [new Date(time).toLocaleTimeString("en-GB"), text + payload];
    }),
  );
}

/** @param {string} name */
function select(name) {
  // The button that closes the details disappears with them.
  const hadFocus = find("#detail").contains(document.activeElement);
  const chosen = /** @type {HTMLElement | null} */ (
    document.querySelector('main [aria-pressed="true"]')
  );
  selected = name;
  show();
  if (hadFocus) chosen?.focus();
}

find("#close").onclick = () => select("");
document.addEventListener("keydown", ({ key }) => {
  if (key === "Escape") select("");
  const step = Number(/Right|Down/.test(key)) - Number(/Left|Up/.test(key));
  const buttons = /** @type {HTMLElement[]} */ ([...document.querySelectorAll("main button")]);
  const at = buttons.findIndex((button) => button === document.activeElement);
  if (step !== 0 && at >= 0) buttons.at((at + step) % buttons.length)?.focus();
});

/** @param {MessageEvent<string>} message */
function receive({ data }) {
  /** @type {unknown} */
  const received = JSON.parse(data);
  state = /** @type {PageState} */ (received);
  [observedAt, isConnected] = [Date.now() - (state.age ?? 0), true];
  curve.push(sum(state.status.groups.map(({ app }) => app?.rate)));
  curve.splice(0, curve.length - curveLength);
  const top = Math.max(10, ...curve);
  const points = curve.map((rate, at) => [at + curveLength - curve.length, 19 - (18 * rate) / top]);
  find("polyline").setAttribute("points", points.join(" "));
  show();
}

function showDisconnected() {
  isConnected = false;
  if (observedAt) show();
  else showHeadline();
}

/** A browser reopens a stream that was cut, but waits forever for a silent one, as through a stalled tunnel. */
function connect() {
  const source = new EventSource("state");
  const reconnect = () => {
    source.close();
    showDisconnected();
    connect();
  };
  let timer = setTimeout(reconnect, maxSilence);
  source.addEventListener("heartbeat", () => {
    isConnected = true;
    clearTimeout(timer);
    timer = setTimeout(reconnect, maxSilence);
  });
  source.onmessage = receive;
  source.onerror = showDisconnected;
}

connect();
setInterval(() => observedAt && show(), 1000);
