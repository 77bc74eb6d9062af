/**
 * The page of `npm run status -- --serve`. What members and apps say is only ever set as text, never as markup.
 *
 * @import { MemberStatus } from "../support/status/members.ts"
 * @import { PageState } from "../support/status/pageServer.ts"
 */

/** How many looks the curve of requests shows. */
const curveLength = 60;

/** @type {PageState} */
let state;
/** The name of the member whose details are shown. */
let chosen = "";
/** The requests of the last seconds, the newest last. @type {number[]} */
const curve = [];

/** @param {string} selector @param {ParentNode} within */
const find = (selector, within = document) =>
  /** @type {HTMLElement} */ (within.querySelector(selector));

/**
 * Sets a text, but only where it is new: a screen reader would say it again.
 *
 * @param {string} selector @param {string} text @param {ParentNode} [within]
 */
function put(selector, text, within) {
  const element = find(selector, within);
  if (element.textContent !== text) element.textContent = text;
}

/**
 * Shows a list by copies of a template. What is still there keeps its element, and so the focus.
 *
 * @template T
 * @param {Element} parent
 * @param {string} template
 * @param {readonly (readonly [key: string, item: T])[]} items
 * @param {(element: HTMLElement, item: T, key: string) => void} fill
 */
function list(parent, template, items, fill) {
  const old = /** @type {HTMLElement[]} */ ([...parent.children]);
  const kept = new Map(old.map((element) => [element.dataset["key"], element]));
  const keys = new Set(items.map(([key]) => key));
  for (const element of old) if (!keys.has(element.dataset["key"] ?? "")) element.remove();
  for (const [index, [key, item]] of items.entries()) {
    const { content } = /** @type {HTMLTemplateElement} */ (find(`#${template}`));
    const copy = () => /** @type {HTMLElement} */ (content.firstElementChild?.cloneNode(true));
    const element = kept.get(key) ?? copy();
    element.dataset["key"] = key;
    const there = parent.children[index] ?? null;
    if (there !== element) parent.insertBefore(element, there);
    fill(element, item, key);
  }
}

/** @param {Element} parent @param {readonly (readonly [string, string])[]} rows */
function listRows(parent, rows) {
  const items = rows.map((row, index) => /** @type {const} */ ([`${index}`, row]));
  list(parent, "row", items, (element, [name, text]) => {
    put("small", name, element);
    put("span", text, element);
  });
}

/** @param {string} name */
const short = (name) => (name.startsWith(state.prefix) ? name.slice(state.prefix.length) : name);

/** @param {readonly (number | undefined)[]} numbers */
const sum = (numbers) => numbers.reduce((/** @type {number} */ all, one) => all + (one ?? 0), 0);

/** @param {number | string | undefined} sight */
const inWords = (sight) =>
  typeof sight === "number" ? `${sight.toFixed(sight < 1 ? 2 : 1)} ms` : (sight ?? "");

/** What is wrong with a member or its app; empty if nothing is. @param {MemberStatus} member */
function faultOf({ status, app, seenBy }) {
  if (status !== "alive") return status;
  if (app && !["up", "running"].includes(app.status)) return `app ${app.status}`;
  const blind = Object.values(seenBy).filter((sight) => typeof sight === "string");
  return blind.some((sight) => sight !== "alive") ? "not seen by all" : "";
}

/** How fast a member reaches the chosen one, or else the middle of all. @param {MemberStatus} member */
function speedOf({ name, seenBy }) {
  const other = state.status.members.find((one) => one.name === chosen);
  if (other) return inWords(seenBy[chosen] ?? other.seenBy[name]);
  const times = Object.values(seenBy).filter((sight) => typeof sight === "number");
  return inWords(times.sort((one, two) => one - two)[times.length >> 1]);
}

/** @param {HTMLElement} element @param {MemberStatus} member */
function showMember(element, member) {
  const { name, app, status } = member;
  const fault = faultOf(member);
  const button = /** @type {HTMLButtonElement} */ (element.firstElementChild);
  button.dataset["state"] = fault === "" ? "well" : status === "alive" ? "weak" : "gone";
  button.ariaPressed = String(name === chosen);
  // The arrow keys lead to the others.
  button.tabIndex = name === (chosen || state.status.members[0]?.name) ? 0 : -1;
  button.onclick = () => choose(name === chosen ? "" : name);
  put("b", short(name), button);
  put("small", speedOf(member), button);
  const work = app?.rate === undefined ? (app?.status ?? status) : `${app.rate} requests/s`;
  put("span", fault || work, button);
}

/** @param {HTMLElement} element @param {readonly MemberStatus[]} members @param {string} group */
function showGroup(element, members, group) {
  const rates = members.flatMap(({ app }) => app?.rate ?? []);
  element.classList.toggle("busy", rates.length > 0);
  put("h3", group, element);
  const alive = members.filter(({ status }) => status === "alive").length;
  const work = rates.length > 0 ? ` · ${sum(rates)} requests/s` : "";
  put("small", `${alive} of ${members.length}${work}`, element);
  const items = members.map((member) => /** @type {const} */ ([member.name, member]));
  list(find("ul", element), "member", items, showMember);
}

function showDetail() {
  const member = state.status.members.find(({ name }) => name === chosen);
  find("#detail").hidden = member === undefined;
  if (member === undefined) return;
  const { name, address, status, app, seenBy } = member;
  const sights = Object.entries(seenBy).map(([from, sight]) => `${short(from)} ${inWords(sight)}`);
  put("#detail h2", name);
  listRows(find("#detail ul"), [
    ["member", `${status} at ${address}`],
    ["app", app ? `${app.status}, ${app.image ?? "your own"}` : "none"],
    ["failed", `${app?.failed ?? 0} requests`],
    ["seen by", sights.join(", ")],
  ]);
}

function show() {
  const { title, isHealthy, notes, status, events } = state;
  const { members, groups } = status;
  document.body.dataset["state"] = isHealthy ? "well" : "gone";
  document.title = title;
  put("h1", title);
  const alive = sum(groups.map((group) => group.alive));
  listRows(find("#sums"), [
    ["members", `${alive} of ${sum(groups.map(({ expected }) => expected))}`],
    ["requests/s", String(curve.at(-1))],
    ["failed requests", String(sum(members.map(({ app }) => app?.failed)))],
  ]);
  const items = notes.map((note) => /** @type {const} */ ([note.text, note.rows]));
  list(find("#notes"), "note", items, (element, rows, text) => {
    put("p", text.replaceAll("`", ""), element);
    listRows(
      find("ul", element),
      rows.map(([first = "", ...rest]) => [first, rest.join(" ")]),
    );
  });
  const hosts = Map.groupBy(members, ({ host = "Docker host" }) => host);
  list(find("main"), "host", [...hosts], (element, own, host) => {
    put("h2", host, element);
    const byGroup = Map.groupBy(own, ({ group }) => group);
    list(find("div", element), "group", [...byGroup], showGroup);
  });
  showDetail();
  listRows(
    find("#events"),
    events.map(({ time, type, names }) => [
      new Date(time).toLocaleTimeString("en-GB"),
      `${type} ${names.slice(0, 3).map(short).join(", ")}${names.length > 3 ? ", …" : ""}`,
    ]),
  );
}

/** @param {string} name */
function choose(name) {
  chosen = name;
  show();
}

document.addEventListener("keydown", ({ key }) => {
  if (key === "Escape") choose("");
  const step = Number(/Right|Down/.test(key)) - Number(/Left|Up/.test(key));
  const buttons = /** @type {HTMLElement[]} */ ([...document.querySelectorAll("button")]);
  const at = buttons.findIndex((button) => button === document.activeElement);
  if (step !== 0 && at >= 0) buttons.at((at + step) % buttons.length)?.focus();
});

const source = new EventSource("state");
source.onmessage = (/** @type {MessageEvent<string>} */ { data }) => {
  /** @type {unknown} */
  const sent = JSON.parse(data);
  state = /** @type {PageState} */ (sent);
  curve.push(sum(state.status.groups.map(({ app }) => app?.rate)));
  curve.splice(0, curve.length - curveLength);
  const top = Math.max(10, ...curve);
  const points = curve.map((rate, at) => [at + curveLength - curve.length, 19 - (18 * rate) / top]);
  find("polyline").setAttribute("points", points.join(" "));
  show();
};
source.onerror = () => {
  document.body.dataset["state"] = "lost";
  put("h1", "The command that serves this page does not answer.");
};
