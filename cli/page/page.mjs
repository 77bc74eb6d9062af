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

/** @param {number | string | undefined} latency */
const formatLatency = (latency) =>
  typeof latency === "number" ? `${latency.toFixed(latency < 1 ? 2 : 1)} ms` : (latency ?? "");

/** What is wrong with a member or its program; empty if nothing is. @param {MemberStatus} member */
function problemOf({ status, app, workload, seenBy }) {
  if (status !== "alive") return status;
  if (workload?.isReady === false) return "not ready";
  if (app && !["up", "running"].includes(app.status)) return `app ${app.status}`;
  const statuses = Object.values(seenBy).filter((latency) => typeof latency === "string");
  return statuses.some((latency) => latency !== "alive") ? "not seen by all" : "";
}

/** The round-trip time to the selected member, or else the median. @param {MemberStatus} member */
function latencyOf({ name, seenBy }) {
  const other = state.status.members.find((member) => member.name === selected);
  if (other) return formatLatency(seenBy[selected] ?? other.seenBy[name]);
  const times = Object.values(seenBy).filter((latency) => typeof latency === "number");
  return formatLatency(times.sort((a, b) => a - b)[times.length >> 1]);
}

/** @param {HTMLElement} element @param {MemberStatus} member */
function showMember(element, member) {
  const { name, app, workload, status } = member;
  const problem = problemOf(member);
  const button = /** @type {HTMLButtonElement} */ (element.firstElementChild);
  button.dataset["state"] = problem === "" ? "well" : status === "alive" ? "weak" : "gone";
  button.ariaPressed = String(name === selected);
  // The other buttons are reached with the arrow keys.
  button.tabIndex = name === (selected || state.status.members[0]?.name) ? 0 : -1;
  button.onclick = () => select(name === selected ? "" : name);
  setText("b", shortName(name), button);
  setText("small", latencyOf(member), button);
  const idle = app?.status ?? (workload ? "ready" : status);
  const load = app?.rate === undefined ? idle : `${app.rate} requests/s`;
  setText("span", problem || load, button);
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
    ["seen by", latencies.join(", ")],
  ]);
}

function show() {
  const { title, isHealthy, notes, status, events } = state;
  const { members, groups, otherMembers = [] } = status;
  document.body.dataset["state"] = isHealthy ? "well" : "gone";
  document.title = title;
  setText("h1", title);
  const alive = sum(groups.map((group) => group.alive));
  renderRows(find("#sums"), [
    ["members", `${alive} of ${sum(groups.map(({ expected }) => expected))}`],
    ["requests/s", String(curve.at(-1))],
    ["failed requests", String(sum(members.map(({ app }) => app?.failed)))],
  ]);
  const items = notes.map((note) => /** @type {const} */ ([note.text, note.rows]));
  renderList(find("#notes"), "note", items, (element, rows, text) => {
    setText("p", text.replaceAll("`", ""), element);
    renderRows(
      find("ul", element),
      rows.map(([first = "", ...rest]) => [first, rest.join(" ")]),
    );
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
  document.body.dataset["state"] = "lost";
  setText("h1", "The command that serves this page does not answer.");
};
