/* figure.js - the web UI's "Figure 2" tab, which lists the rules of Raft. Each rule links to its
 * source code, to a scenario that demonstrates it, and to a student exercise. */

// The table `rules` holds each Raft rule's details, keyed by the rule's name. For example,
// "Fig2:AE.3" names step 3 of AppendEntries in Figure 2.
const rules = new Map();

// Returns the name by which the page shows a rule, such as "AE_3" for "Fig2:AE.3".
const tagOf = (place) => place.replace(/.*:/, '').replace('.', '_').toUpperCase();

const countLines = (text) => text.split('\n').length - 1;

// Splits the text of a C file into its functions. The first line of `file` is the
// file's path. The opening and closing brace of each function must be on lines of their
// own.
function functionsOf(file) {
  const path = file.split('\n', 1)[0];
  let line = 0;
  return file.split(/(?<=^}\n)/m).map((part) => {
    // Include the comment above the function.
    const from = part.lastIndexOf('\n\n', part.indexOf('\n{\n')) + 2;
    const begins = line + countLines(part.slice(0, from)), text = part.slice(from);
    line += countLines(part);
    return {path, begins, text, name: /^(?=[a-z]).*?(\w+)\(/m.exec(text)?.[1]};
  });
}

// Returns the C functions that implement a Raft rule or check a safety property. `place` names the
// rule or property: "Fig2:AE.3" means Figure 2, AppendEntries, step 3.
function sitesOf(place, functions) {
  const isProperty = place.startsWith('Fig3');
  const tag = isProperty ? place : tagOf(place);
  // Build a pattern that finds the relevant lines of C code. A rule is marked by a call such as
  // `rule(out, AE_3)`. A safety property is marked by its name, such as "Fig3:LM", in code or in a
  // comment.
  const statement = isProperty ? place : `\\brule(?:_if)?\\(\\s*out,\\s*${tag}\\b[^;{:]*[;{:]`;
  const pattern = new RegExp(`(^ {4}.*${statement}.*\\n)`, 'm');
  return functions.filter(({text}) => text.includes(tag)).map(({begins, text, ...site}) => {
    // Split the C source at the lines to highlight. The array `parts` then alternates between plain
    // code and highlighted lines.
    const parts = text.split(pattern);
    return {...site, parts, line: begins + countLines(parts[0])};
  }).filter(({parts}) => parts.length > 1);
}

// Returns the number of the lab exercise in which students implement a Raft rule, or NaN if there
// is none. `sites` lists the C functions that implement the rule.
function labOf(sites) {
  // The page embeds docs/labs.md, where each lab lists its functions as "- `FILE`: `FUNCTION()`".
  // Find the lab that lists one of this rule's functions.
  const labs = byId('labs').textContent.replaceAll('`', '');
  return parseInt(labs.split(/^## Lab /m).find((lab) =>
    sites.some(({path, name}) => new RegExp(`^- ${path}:.* ${name}\\(`, 'm').test(lab))));
}

// Parses one item of rules.txt, and returns an object that describes a Raft rule.
//
// An item has the form RULE=SCENARIO/N. It means that the rule is demonstrated by the Nth event of
// SCENARIO in which the rule fires. N defaults to 1.
function readRule(word, says, functions) {
  const [name, story, nth = 1] = word.split(/[=/]/);
  // In rules.txt, a rule's name may end in "-", as in "Fig2:RV.2-". The demonstration is then an
  // event in which the rule was tested but did not fire, such as a refused vote.
  const place = name.replace('-', ''), sites = sitesOf(place, functions);
  const [, text] = says.get(place), tag = tagOf(place);
  const rule = {place, tag, story, nth, isTaken: place === name, says: text, sites, lab: labOf(sites),
    canGo: hasLesson(tag)};
  rules.set(place, rule);
  return rule;
}

// Draws the "Figure 2" tab from rules.txt. A line of the form "HEADING: RULES" becomes
// a box that lists those rules. A line that has only a heading starts a new group of
// boxes.
function readRules() {
  // Of the C files embedded in the page, the first is raft/rules.h, which has the text
  // of every rule.
  const [list, ...files] = byId('code').textContent.split(/^= /m);
  const functions = files.flatMap(functionsOf);
  const says = new Map([...list.matchAll(/"(\w.*?)", *(\w+), *"(.*)"/g)].map(([, place, ...rest]) => [place, rest]));
  for (const line of byId('boxes').textContent.trim().split('\n')) {
    const [heading, words] = line.split(/: ?(.*)/);
    if (words) {
      byId('figure').lastChild.append(element('section', {}, element('h3', {}, heading),
        ...words.split(' ').map((word) => drawRule(readRule(word, says, functions)))));
    } else {
      byId('figure').append(element('h2', {}, heading), element('div', {class: 'boxes'}));
    }
  }
}

/* ---- Rendering ----------------------------------------------------------- */

const scenarioButton = (rule, text) => (rule.story
  ? [element('button', {class: 'link', title: titleOf(rule.story), click: () => playRule(rule)}, text)] : []);

// Draws one Raft rule, with links to its source code and to scenarios that demonstrate it. The
// source link is missing if a student has yet to implement the rule.
function drawRule(rule) {
  const places = rule.sites.slice(0, 1).map(({path, line}) =>
    element('button', {class: 'link', 'data-rule': rule.place, click: () => showRule(rule)},
      `${path.replace(/.*\//, '')}:${line}`));
  return element('p', {}, element('b', {}, rule.tag), ` ${rule.says} `,
    element('small', {}, ...places, ...scenarioButton(rule, '▶ scenario'),
      ...(rule.canGo ? [lessonButton(rule.tag, 'take it away')] : []),
      ...(hasLesson(`${rule.tag}_min`) ? [lessonButton(`${rule.tag}_min`, 'take its min() away')] : []), rule.lab ? `lab ${rule.lab}` : ''));
}

// Opens a dialog with the functions that implement the rule, highlighting the relevant statement.
function showRule(rule) {
  byId('rule').replaceChildren(
    element('div', {class: 'heading-row'}, element('h2', {}, rule.tag), element('button', {click: () => byId('rule').close()}, 'Close')),
    element('p', {}, rule.says),
    element('p', {class: 'toolbar'}, ...scenarioButton(rule, `▶ ${titleOf(rule.story)}`),
      ...(rule.lab ? [element('span', {}, 'Implement it yourself: ', element('code', {}, `make lab N=${rule.lab}`))] : [])),
    ...rule.sites.flatMap(({path, line, parts}) => [element('h3', {}, `${path}:${line}`),
      element('pre', {}, ...parts.map((part, i) => (i % 2 ? element('mark', {}, part) : part)))]));
  byId('rule').showModal(); // gives the focus to Close, the first button
  byId('rule').scrollTop = 0;
  byId('rule').querySelector('mark')?.scrollIntoView({block: 'nearest'});
}

// Opens the scenario that demonstrates a Raft rule, and goes to the event at which the rule
// applies. Then highlights the rule in the panel that lists the rules behind that event.
function playRule({place, isTaken, story, nth}) {
  byId('rule').close();
  openStory(story);
  for (let left = nth; left > 0 && view.position < whole.end;) {
    look(view.position + 1);
    left -= view.rules.some((rule) => rule.place === place && Boolean(rule.taken) === isTaken);
  }
  byId('reasons').open = true; // first, because a closed list is not drawn
  render();
  byId('why').querySelector(`[data-rule="${place}"]`)?.focus();
}
