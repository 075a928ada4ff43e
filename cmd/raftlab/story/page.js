// SPDX-License-Identifier: MIT
//
// page.js - draws the records of text.h as a space-time diagram. They include what a
// student's code prints, so they only ever become text nodes.
/* eslint-env browser */
'use strict';

const LANE = 40; // the distance between two servers' lines, in pixels
const MARGIN = 48; // the position of the first line
const RADIUS = 12;

const byId = (id) => document.getElementById(id);
const colorOf = (term) => (term > 0 ? `hsl(${term * 137} 65% 80%)` : '#e4e4e4');

// ---- Reading the records ----

function readFields(columns) {
  return Object.fromEntries(columns.map((column) => column.match(/^(.*?)=(.*)$/).slice(1)));
}

function readStory(text) {
  const story = {events: [], failure: [], detail: [], about: [], rule: [], stall: [], caption: []};
  for (const line of text.split('\n')) {
    const [kind, ...columns] = line.split('\t');
    const event = story.events[story.events.length - 1];
    if (kind === 'event') {
      const [number, id, cause] = columns.map(Number);
      story.events.push({
        number, id, cause, text: columns[3], caption: story.caption.pop(),
        mistake: [], effect: [], printed: [], ran: [], servers: {},
      });
    } else if (kind === 'state') {
      event.servers[columns[0]] = readFields(columns.slice(1));
    } else if (kind === 'correct') {
      event.correct = readFields(columns.slice(1));
    } else if (kind !== '') {
      (story[kind] || event[kind]).push(columns[0]);
    }
  }
  return story;
}

const story = readStory(byId('records').textContent);
const {events} = story;
const ids = [...new Set(events.flatMap(({servers}) => Object.keys(servers)))].map(Number).sort();
let position = 0;

// ---- The rows and the diagram ----

function element(tag, className, ...children) {
  const node = document.createElement(tag);
  node.className = className;
  node.append(...children);
  return node;
}

function shape(tag, attributes, text = '') {
  const node = document.createElementNS('http://www.w3.org/2000/svg', tag);
  Object.entries(attributes).forEach(([name, value]) => node.setAttribute(name, value));
  node.textContent = text;
  return node;
}

// Returns the pieces of a text, with the matches of a pattern's only group in bold.
function emphasized(text, pattern) {
  return text.split(pattern).map((piece, i) => (i % 2 ? element('b', '', piece) : piece));
}

function addRow(event, i) {
  const heading = emphasized(event.text, /(^\w+\(.*?\)|[A-Z][a-z]+[A-Z]\w+(?: reply)?)/);
  event.row = element('div', 'row', event.id ? `S${event.id} ` : '', ...heading,
    ...event.mistake.map((text) => element('div', 'mistake', `Likely mistake: ${text}`)),
    ...event.effect.map((text) => element('div', 'effect', text.replace(/ -> /g, '→'))),
    ...event.printed.map((text) => element('pre', 'printed', text)));
  event.row.addEventListener('click', () => show(i));
  if (event.caption) {
    byId('rows').append(element('div', 'caption', event.caption));
  }
  byId('rows').append(event.row);
}

const x = (id) => MARGIN + LANE * ids.indexOf(id);
const y = (event) => event.row.offsetTop + RADIUS + 3;

// A server's line has the color of its term, and is wide while it leads.
function linesAfter(event, i) {
  const end = events[i + 1] ? y(events[i + 1]) : byId('rows').offsetHeight;
  return ids.map((id) => shape('path', {
    'd': `M${x(id)} ${y(event)}V${end}`,
    'stroke': colorOf(event.servers[id]?.current_term),
    'stroke-width': event.servers[id]?.role === 'leader' ? 18 : 5,
  }));
}

function arrowTo(event) {
  const cause = events[event.cause - 1];
  const line = `M${x(cause.id)} ${y(cause)}L${x(event.id)} ${y(event)}`;
  return shape('path', {class: 'arrow', d: line});
}

function dotOf(event) {
  const {role, current_term: term} = event.servers[event.id];
  return [
    shape('circle', {cx: x(event.id), cy: y(event), r: RADIUS, fill: colorOf(term)}),
    shape('text', {x: x(event.id), y: y(event) + 4}, role[0].toUpperCase() + term),
  ];
}

// Rows are as tall as their text, so this runs again whenever their size changes.
function drawDiagram() {
  byId('shapes').replaceChildren(
    ...events.flatMap(linesAfter),
    ...events.filter(({cause}) => cause).map(arrowTo),
    ...events.filter(({id, servers}) => servers[id]).flatMap(dotOf),
    ...events.map((event) => shape('text', {x: 16, y: y(event) + 4}, event.number)));
}

// ---- The panel beside them ----

// Marks the fields that differ from `before`, and those that differ from `correct`.
function serverBox(title, look, fields, before = fields, correct = fields) {
  const box = element('div', `server ${look}`, element('b', 'field', title));
  const log = element('div', '');
  for (const [name, value] of Object.entries(fields)) {
    const index = Number(name.match(/^entry (\d+)/)?.[1]);
    let node;
    if (index) {
      node = log.appendChild(element('span', 'entry', element('b', '', index), ` ${value}`));
      node.classList.toggle('committed', index <= Number(fields.commit_index));
      node.style.background = colorOf(value.match(/\d+/)[0]);
    } else {
      node = box.appendChild(element('span', 'field', `${name}=${value}`));
      node.classList.toggle('changed', before[name] !== value);
    }
    node.classList.toggle('wrong', name in correct && correct[name] !== value);
  }
  box.append(log);
  return box;
}

function serverBoxes({id, servers, correct}, before) {
  const boxes = ids.filter((other) => other !== id && servers[other])
    .map((other) => serverBox(`S${other}`, '', servers[other], before[other]));
  if (correct) {
    boxes.unshift(serverBox(`S${id} in the core, which is correct`, 'correct', correct));
  }
  if (servers[id]) {
    boxes.unshift(serverBox(`S${id}`, 'active', servers[id], before[id], correct));
  }
  return boxes;
}

function section(title, texts) {
  const paragraphs = texts.filter(Boolean).map((text) => element('p', '', text));
  return paragraphs.length > 0 ? [element('h2', '', title), ...paragraphs] : [];
}

function show(i) {
  position = Math.max(0, Math.min(i, events.length - 1));
  const event = events[position];
  const isLast = position === events.length - 1;
  events.forEach(({row}) => row.setAttribute('aria-current', row === event.row));
  event.row.scrollIntoView({block: 'nearest'});
  byId('panel').replaceChildren(
    ...section('Who waits for whom', isLast ? story.stall : []),
    ...section('Rule tests that fail', isLast ? story.rule : []),
    element('h2', '', `The servers after event ${event.number}`),
    ...serverBoxes(event, events[position - 1]?.servers || {}),
    ...section('Your functions that ran in this event', event.ran));
}

function onKey(press) {
  const steps = {
    ArrowLeft: -1, ArrowUp: -1, ArrowRight: 1, ArrowDown: 1, Home: -Infinity, End: Infinity,
  };
  if (press.key in steps && !press.altKey && !press.metaKey) {
    press.preventDefault();
    show(position + steps[press.key]);
  }
}

// The page opens at the failure, from where an earlier mistake may be out of sight.
function linkToMistake({number, mistake}, i) {
  for (const text of mistake) {
    const button = element('button', '', `event ${number}`);
    button.addEventListener('click', () => show(i));
    byId('cause').append('The likely mistake is in ', button, `: ${text}`);
  }
}

const diagramWidth = MARGIN + LANE * (ids.length - 0.5);
for (const kind of ['failure', 'detail', 'about']) {
  byId(kind).textContent = story[kind].join('\n');
}
byId('diagram').setAttribute('width', diagramWidth);
byId('rows').style.setProperty('--diagram-width', `${diagramWidth}px`);
byId('names').append(...ids.map((id) => shape('text', {x: x(id), y: 15}, `S${id}`)));
events.forEach(addRow);
events.forEach(linkToMistake);
drawDiagram();
new ResizeObserver(drawDiagram).observe(byId('rows'));
byId('back').addEventListener('click', () => show(position - 1));
byId('next').addEventListener('click', () => show(position + 1));
addEventListener('keydown', onKey);
show(Infinity);
