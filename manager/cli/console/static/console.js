// Keeps a page up to date, and moves the selection in a grid. The server renders all content.

const REFRESH_MS = 1500;
const BACKGROUND_MS = 20000;
const TIMEOUT_MS = 45000;
const HERE = location.pathname + location.search;

const find = (selector, root = document) => root.querySelector(selector);
const live = find("#live");
const signOut = find("form[action$='/sign-out']"); // only the shared console has it
const DRAFT = `${live.dataset.user} ${HERE}`; // the key of a comment, which must survive a failed action and a sign-in
const NO_ANSWER = `The console does not answer. ${signOut ? "Check your connection." : "Check that its command still runs in the terminal."}`;

let clockOffset = 0; // the API server's time minus this computer's
let reviewed = null; // the revision that the page first offered for a decision
let selected = ""; // the ID of the cell that the user has selected
let submitting = false;
let wake = () => {};

// Live updates

/** Make an element equal to a new one. Unchanged nodes stay, and so do the focus, typed text and open sections. */
function patch(old, fresh) {
  if (old.nodeType !== Node.ELEMENT_NODE) {
    if (old.nodeValue !== fresh.nodeValue) old.nodeValue = fresh.nodeValue;
    return;
  }
  if (old.isEqualNode(fresh) || old.matches("#cell, textarea, input:not([type=hidden])")) return;
  for (const name of new Set([...old.getAttributeNames(), ...fresh.getAttributeNames()])) {
    const value = fresh.getAttribute(name);
    if (name === "open" || value === old.getAttribute(name)) continue;
    if (value === null) old.removeAttribute(name);
    else old.setAttribute(name, value);
  }
  const key = (node) => `${node.nodeName}#${node.id ?? ""}`;
  const unused = new Map([...old.childNodes].map((node) => [key(node), []]));
  for (const node of old.childNodes) unused.get(key(node)).push(node);
  const pairs = [...fresh.childNodes].map((node) => [unused.get(key(node))?.shift(), node]);
  for (const node of [...unused.values()].flat()) node.remove();
  pairs.forEach(([kept, node], index) => {
    if (kept) patch(kept, node);
    if (old.childNodes[index] !== (kept ?? node)) old.insertBefore(kept ?? node, old.childNodes[index] ?? null);
  });
}

function show(page) {
  const revision = find("[data-revision]", page)?.dataset.revision;
  if (reviewed && revision && revision !== reviewed) {
    // The content must not change below the button that approves or confirms it.
    find("#changed").hidden = false;
    for (const button of live.querySelectorAll("form button")) button.disabled = true;
    return;
  }
  const focused = document.activeElement;
  localize(page);
  document.title = page.title;
  patch(find(".top > nav"), find(".top > nav", page)); // the placeholder of the first page does not know its section
  patch(live, find("#live", page));
  settle();
  if (document.activeElement !== focused) (document.getElementById(focused.id) ?? focused).focus({ preventScroll: true });
}

function settle() {
  clockOffset = Date.parse(live.dataset.now) - Date.now();
  if (find("[data-reviewing]")) reviewed ??= find("[data-revision]").dataset.revision;
  for (const comment of live.querySelectorAll("[name=message]")) comment.value ||= sessionStorage.getItem(DRAFT) ?? "";
  tick();
  showCell();
}

/** Fetch this page again. Returns why that failed, or an empty string. */
async function refresh() {
  let response, text;
  try {
    response = await fetch(location.href, { headers: { "Copyhold-Refresh": "1" }, signal: AbortSignal.timeout(TIMEOUT_MS) });
    text = await response.text();
  } catch {
    return NO_ANSWER;
  }
  if (!response.headers.get("Content-Type")?.startsWith("text/html")) return text;
  const page = new DOMParser().parseFromString(text, "text/html");
  const fresh = find("#live", page);
  if (signOut && (response.status === 401 || (fresh && fresh.dataset.user !== live.dataset.user))) {
    // The session has ended, or another user has signed in.
    if (find("#request") && !fresh) return "Your session has ended. To keep this form, sign in again in another tab.";
    if (!submitting) location.replace(HERE);
    return "";
  }
  if (!fresh) return NO_ANSWER; // the error page of a proxy
  if (response.status === 503 && !find("#loading, #error")) return find("#error p", page).textContent;
  if (!submitting && !find("#request")) show(page); // a request form is never replaced
  return "";
}

async function keepFresh() {
  for (let pause = find("#loading") ? 0 : REFRESH_MS; ; pause = document.hidden ? BACKGROUND_MS : REFRESH_MS) {
    await new Promise((resolve) => setTimeout((wake = resolve), pause));
    const failure = await refresh();
    setText(find("#disconnected span"), failure);
    find("#disconnected").hidden = !failure;
    document.body.classList.toggle("stale", Boolean(failure));
  }
}

/** Screen readers announce every write to a live region, even of the same text. */
function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

// Times

const ZONE = new Intl.DateTimeFormat(undefined, { timeZoneName: "short" });
const ZONE_NAME = ZONE.resolvedOptions().timeZone ?? "UTC";

/** A time in the browser's zone, such as 2026-03-01 13:00:00 GMT+1. */
function localTime(stamp) {
  const time = new Date(stamp);
  if (Number.isNaN(time.getTime())) return stamp;
  const shifted = new Date(time - time.getTimezoneOffset() * 60000).toISOString();
  const zone = ZONE.formatToParts(time).find(({ type }) => type === "timeZoneName").value;
  return `${shifted.slice(0, 10)} ${shifted.slice(11, 19)} ${zone}`;
}

/** The server writes all times in UTC. */
function localize(page) {
  for (const time of page.querySelectorAll("time:not(.countdown)")) setText(time, localTime(time.dateTime));
  for (const time of page.querySelectorAll(".countdown")) time.title = localTime(time.dateTime);
  for (const cell of page.querySelectorAll("[data-applied]")) cell.dataset.applied = localTime(cell.dataset.applied);
  for (const input of page.querySelectorAll("#filters [name=zone]")) input.value = ZONE_NAME;
}

/** The dates in a link mean days in the zone that this browser shows. */
function adoptZone() {
  const address = new URL(location.href);
  const query = address.searchParams;
  if (!(query.get("since") || query.get("until")) || query.get("zone") === ZONE_NAME) return;
  query.set("zone", ZONE_NAME);
  location.replace(address);
}

function tick() {
  for (const time of live.querySelectorAll(".countdown")) {
    const left = Math.round((Date.parse(time.dateTime) - Date.now() - clockOffset) / 1000);
    const size = Math.abs(left);
    const counts = [size / 86400, (size / 3600) % 24, (size / 60) % 60, size % 60].map(Math.floor);
    const text = counts.map((count, index) => count + "dhms"[index]).slice(counts.findIndex(Boolean)).slice(0, 2).join(" ");
    setText(time, left >= 0 ? `in ${text}` : `now, overdue by ${text}`);
    time.classList.toggle("bad", left < 60);
  }
}

// The grid

/** Like `setText`, with the parts in backticks as code. */
function setMessage(element, text) {
  if (element.dataset.message === text) return;
  element.dataset.message = text;
  const code = (part) => Object.assign(document.createElement("code"), { textContent: part });
  element.replaceChildren(...text.split(/`([^`\n]+)`/).map((part, index) => (index % 2 ? code(part) : part)).filter(Boolean));
}

function showCell() {
  const cell = (selected && document.getElementById(selected)) || find(".grid button");
  if (find("#cell")) find("#cell").hidden = !cell;
  if (!cell) return;
  for (const other of live.querySelectorAll(".grid [tabindex='0']")) other.tabIndex = -1;
  cell.tabIndex = 0;
  for (const field of live.querySelectorAll("[data-shows]")) setMessage(field, cell.dataset[field.dataset.shows]);
  const address = new URL(find("#open-target").href);
  address.searchParams.set("target", cell.dataset.target);
  find("#open-target").href = address;
  find("[data-shows=reason]").className = `badge ${cell.className}`;
}

function select({ target }) {
  if (!target.matches(".grid button")) return;
  selected = target.id;
  showCell();
}

function move(event) {
  const step = { ArrowUp: [-1, 0], ArrowDown: [1, 0], ArrowLeft: [0, -1], ArrowRight: [0, 1] }[event.key];
  if (!step || event.altKey || event.metaKey || !event.target.matches(".grid button")) return;
  event.preventDefault();
  let place = event.target.parentElement;
  do place = find(".grid").rows[place.parentElement.rowIndex + step[0]]?.cells[place.cellIndex + step[1]];
  while (place && !find("button", place));
  if (place) find("button", place).focus();
}

// Forms

function setSubmitting(value) {
  submitting = value;
  document.body.classList.toggle("busy", value);
}

document.addEventListener("submit", (event) => {
  if (submitting) return event.preventDefault(); // a double click must not request two permits
  if (event.target === signOut) sessionStorage.clear();
  setSubmitting(true);
  setTimeout(setSubmitting, TIMEOUT_MS, false); // no event reports that the user has stopped the navigation
});
addEventListener("pageshow", () => setSubmitting(false));
document.addEventListener("visibilitychange", () => wake());
live.addEventListener("input", ({ target }) => target.name === "message" && sessionStorage.setItem(DRAFT, target.value));
live.addEventListener("focusin", select);
live.addEventListener("click", select); // Safari does not focus a clicked button
live.addEventListener("keydown", move);

if (find("main > .notice.good")) sessionStorage.removeItem(DRAFT);
adoptZone();
localize(document);
settle();
setInterval(tick, 500);
keepFresh();
