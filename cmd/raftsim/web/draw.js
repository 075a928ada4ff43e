'use strict';
// draw.js - DOM helpers that create elements and update them in place.

const byId = (id) => document.getElementById(id);

function element(name, attributes = {}, ...children) {
  const isSvg = /^(svg|g|circle|line|path|rect|text|title)$/.test(name);
  const made = isSvg
    ? document.createElementNS('http://www.w3.org/2000/svg', name)
    : document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) {
    if (typeof value === 'function') made.addEventListener(key, value);
    else made.setAttribute(key, value);
  }
  made.append(...children);
  return made;
}

// Sets an element's attributes and text content, skipping values that have not changed.
function put(place, {text, ...attributes}) {
  for (const [key, value] of Object.entries(attributes)) {
    if (place.getAttribute(key) !== String(value)) place.setAttribute(key, value);
  }
  if (text !== undefined && place.textContent !== text) place.textContent = text;
}

// Updates the children of `place` so that there is one child for each item. An existing
// child with the item's key is reused, so that a redraw does not interrupt a click or
// lose the keyboard focus.
function keep(place, items, keyOf, make, update) {
  const old = new Map([...place.children].map((child) => [child.dataset.key, child]));
  for (const item of items) {
    const key = String(keyOf(item));
    let child = old.get(key);
    if (!child) {
      child = make(item);
      child.dataset.key = key;
      place.append(child);
    }
    old.delete(key);
    update(child, item);
  }
  old.forEach((child) => child.remove());
}

// Maps an element's id to the data, as JSON, that redraw() last drew there. This lets
// redraw() skip an element whose data has not changed.
const drawn = {};

// Rebuilds the element `id` from `data`, unless the data is unchanged or the element is
// inside a collapsed section.
function redraw(id, data, draw) {
  const text = JSON.stringify(data), place = byId(id), focused = document.activeElement;
  if (drawn[id] === text || place.closest('details:not([open])')) return;
  drawn[id] = text;
  const [kind, value] = (place.contains(focused) && Object.entries(focused.dataset)[0]) || [];
  place.replaceChildren(...draw(data));
  if (kind === undefined) return;
  // Redrawing destroyed the element that had the keyboard focus. Give the focus to the new element
  // with the same `data-*` attribute.
  const others = [...place.querySelectorAll(`[data-${kind}]`)];
  (others.find((other) => other.dataset[kind] === value) || others[0])?.focus();
}

// The text of a `.fitted` element changes often, and must not push the controls below it around. So
// its font shrinks until it fits the element's min-height. Only if that would make it too small to
// read does the element grow.
const SMALLEST_FONT_PX = 14;

function fitText(box) {
  box.style.fontSize = '';
  const style = getComputedStyle(box), room = Math.ceil(parseFloat(style.minHeight));
  while (box.offsetHeight > room && parseFloat(style.fontSize) > SMALLEST_FONT_PX) {
    box.style.fontSize = `${Math.max(SMALLEST_FONT_PX, 0.92 * parseFloat(style.fontSize))}px`;
  }
}

for (const box of document.querySelectorAll('.fitted')) {
  new MutationObserver(() => fitText(box)).observe(box, {childList: true, subtree: true});
  // A ResizeObserver's callback must not resize the element, so wait for the next frame.
  new ResizeObserver(() => requestAnimationFrame(() => fitText(box))).observe(box);
}

// Draws a bar that shows, in colour, which terms had a leader over time, as in Figure 5 of the Raft
// paper. moments[t] lists the terms that had a leader at time t.
function drawTerms(id, moments) {
  const spans = [];
  for (const terms of moments) {
    if (spans.at(-1)?.terms.join() === terms.join()) spans.at(-1).length++;
    else spans.push({terms, length: 1});
  }
  redraw(id, spans, () => spans.map(({terms, length}) => {
    const span = element('span', {}, ...terms.map((term) => element('i', {class: termClass(term)})));
    span.style.flexGrow = length;
    return span;
  }));
}

const row = (kind, cells, attributes = {}) =>
  element('tr', attributes, ...cells.map((cell) => element(kind, {}, cell)));

// Returns the CSS class that gives a Raft term its colour. The colours match those in
// raftsim's SVG diagrams.
const termClass = (term) => `t${term > 0 ? ((term - 1) % 8) + 1 : 0}`;
// Returns true if the bit mask `set` contains the server `id`. Server 1 is the lowest
// bit.
const has = (set, id) => (set >> (id - 1)) % 2 === 1;
