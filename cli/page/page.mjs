/**
 * The page of `npm run status -- --serve`. Data from members and apps is only ever set as text, never as markup.
 *
 * @import { MemberStatus } from "../support/status/members.ts"
 * @import { PageState } from "../support/status/pageServer.ts"
 */

/** How many samples the request rate graph shows. */
const curveLength = 60;

/** @type {PageState} */
let state;
/** The name of the member whose details are shown. */
let selected = "";
/** The requests of the last seconds, the newest last. @type {number[]} */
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
  button.dataset["state"] = health;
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
  const alive = members.filter(({ status }) => status === "alive").length;
  const load = rates.length > 0 ? ` · ${sum(rates)} requests/s` : "";
  setText("small", `${alive} of ${members.length}${load}`, element);
  const items = members.map((member) => /** @type {const} */ ([member.name, member]));
  renderList(find("ul", element), "member", items, showMember);
}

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
    workload
      ? ["workload", workload.failure ?? "ready"]
      : ["app", app ? `${app.status}, ${app.image ?? "your own"}` : "none"],
    ["failed", `${app?.failed ?? 0} requests`],
    ["tags", formatTags(member) || "none"],
    ["gossip latency", latencies.join("\n")],
  ]);
}

function show() {
  const { title, isHealthy, notes, status, siteUrl = "", events } = state;
  const { members, groups, otherMembers = [] } = status;
  document.body.dataset["state"] = isHealthy ? "healthy" : "unhealthy";
  document.title = title;
  setText("h1", title);
  Object.assign(find("#site"), { href: siteUrl, hidden: siteUrl === "" });
  setText("#site", siteUrl);
  const alive = sum(groups.map((group) => group.alive));
  const requests = /** @type {[string, string][]} */ ([
    ["requests/s", String(curve.at(-1))],
    ["failed requests", String(sum(members.map(({ app }) => app?.failed)))],
  ]);
  renderRows(find("#sums"), [
    ["members", `${alive} of ${sum(groups.map(({ expected }) => expected))}`],
    ...(groups.some(({ app }) => app) ? requests : []),
  ]);
  const items = notes.map((note) => /** @type {const} */ ([note.text, note.details]));
  renderList(find("#notes"), "note", items, (element, details, text) => {
    setText("p", text.replaceAll("`", ""), element);
    const sentences = [...new Set(details).entries()];
    renderList(find("ul", element), "sentence", sentences, (item, sentence) => {
      item.textContent ||= sentence;
    });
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
    events.map(({ time, type, names }) => [
      new Date(time).toLocaleTimeString("en-GB"),
      `${type} ${names.slice(0, 3).map(shortName).join(", ")}${names.length > 3 ? ", …" : ""}`,
    ]),
  );
}

/** @param {string} name */
function select(name) {
  selected = name;
  show();
}

document.addEventListener("keydown", ({ key }) => {
  if (key === "Escape") select("");
  const step = Number(/Right|Down/.test(key)) - Number(/Left|Up/.test(key));
  const buttons = /** @type {HTMLElement[]} */ ([...document.querySelectorAll("button")]);
  const at = buttons.findIndex((button) => button === document.activeElement);
  if (step !== 0 && at >= 0) buttons.at((at + step) % buttons.length)?.focus();
});

const source = new EventSource("state");
source.onmessage = (/** @type {MessageEvent<string>} */ { data }) => {
  /** @type {unknown} */
  const received = JSON.parse(data);
  state = /** @type {PageState} */ (received);
  curve.push(sum(state.status.groups.map(({ app }) => app?.rate)));
  curve.splice(0, curve.length - curveLength);
  const top = Math.max(10, ...curve);
  const points = curve.map((rate, at) => [at + curveLength - curve.length, 19 - (18 * rate) / top]);
  find("polyline").setAttribute("points", points.join(" "));
  show();
};
source.onerror = () => {
  document.body.dataset["state"] = "unknown";
  setText("h1", "The command that serves this page does not answer.");
};
