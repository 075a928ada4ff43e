// story.js - holds the state of the simulator tab.
//
// The state is a scenario: a text with one command per line. Every user action appends
// a command. The user views the cluster after one of these commands, which is
// identified by its event number.
//
// Most commands are shown in a single step. The exception is `run N delay=D`, which
// runs the cluster for N ticks with message delay D. It is shown tick by tick, so the
// state also counts the ticks shown so far. The code calls this command a "flow".

const FIRST = `servers 5
options paper seed=248 election=30..60 heartbeat=12
run 10 delay=2
`;
// At the end of the scenario, playback keeps the cluster running by adding ticks to a
// final `run` command. Once that command has this many ticks, playback starts another.
const MOST_TICKS = 1000;

let simulator;
// The scenario's text, as the user wrote it.
let story = '';
// The text of the scenario on display. It is the user's text (`story`), or the last
// valid text if the user's has an error.
let played = FIRST;
let whole; // facts about the whole scenario: its length, title, questions and events
// The cluster state on display, as printed by web_view.c.
let view;
// If the current event is a `run N delay=D` command, how many of its N ticks have
// passed. Otherwise 0.
let ticks = 0;
const former = []; // the undo stack of [scenario text, event, ticks]

// Classifies the scenario's events, and returns two arrays that are indexed by event
// number.
//
// checks[i] is true if event i only checks the cluster's state, as `expect` does.
//
// flows[i] is {line, ticks, delay} if event i lets time pass with the command `run
// TICKS delay=DELAY`. Otherwise it is null.
function readEvents(text, {lines}) {
  const source = text.split('\n'), events = lines.map((line) => (source[line - 1] || '').trim());
  return {checks: events.map((event) => /^(with(out)?: *)?(expect|violates)/i.test(event)), flows: events.map((event, i) => {
    const found = /^run (\d+) delay=(\d+)$/i.exec(event);
    return found && {line: lines[i], ticks: Number(found[1]), delay: Number(found[2])};
  })};
}

// Returns the scenario's text, cut off partway through a `run` command (which runs the
// cluster for some ticks). `flow` gives that command's line number and message delay.
// In the result, the command runs for only `count` ticks.
const cut = (flow, count) =>
  [...played.split('\n').slice(0, flow.line - 1), `run ${count} delay=${flow.delay}`, ''].join('\n');

const flowHere = () => whole.flows[view.position];
const isAtEnd = () => view.position === whole.end && ticks >= (flowHere()?.ticks || 0);

// Makes event number `event` the current one, and fetches the cluster's state after it.
// If the event runs the cluster for several ticks, fetches the state after only `count`
// of them.
function look(event, count = MOST_TICKS) {
  const flow = whole.flows[Math.min(event, whole.end)];
  ticks = flow ? Math.min(flow.ticks, Math.max(count, 1)) : 0;
  const isCut = flow && ticks < flow.ticks;
  simulator.play(isCut ? cut(flow, ticks) : played);
  view = simulator.look(isCut ? LAST : Math.max(0, event));
}

// Plays a scenario and moves the view to an event. Keeps the previous scenario if the text is
// invalid or has no servers yet. Returns an error message, or ''.
function load(text, event = LAST, count = MOST_TICKS) {
  const problem = simulator.play(text);
  const seen = problem ? {error: problem, servers: []} : simulator.look(LAST, 0);
  if (seen.servers.length > 0) {
    played = text;
    whole = {...seen, ...readEvents(text, seen)};
    look(Math.min(event, whole.end), count);
  // The new text is invalid. look() makes the simulator play the last valid text again.
  } else if (view) look(view.position, ticks || undefined);
  return seen.error || '';
}

// Returns the scenario's text up to the position on display.
function textHere() {
  const flow = flowHere();
  return flow ? cut(flow, ticks).trimEnd() : decode(encode(played).slice(0, view.kept));
}

function tell(problem) {
  byId('problem').textContent = problem.includes('Fig3:') && TRIAL.test(played) ? '' : problem.replace(/^\w+:(\d+):/, 'line $1:');
}

// Switches to another scenario or position and redraws. A change of scenario can be undone.
function change(text, event, count) {
  if (text !== story) former.push([story, view.position, ticks]);
  const problem = load(text, event, count);
  story = text;
  tell(problem);
  render();
}

// Performs a user's action by adding the command `line` to the scenario, directly after
// the event on display. Any later events are discarded. If the command is invalid at
// that point, shows the error and leaves the scenario unchanged.
function happen(line) {
  if (harmHere()) return tell('A safety property has been violated, so the scenario cannot continue. Step back to try something else.');
  const before = [played, view.position, ticks], next = `${textHere()}\n${line}\n`;
  const problem = load(next);
  if (played !== next || view.senseless) {
    load(...before);
    render();
    return tell(problem.replace(/^\w+:\d+: /, ''));
  }
  const discardsEvents = !next.startsWith(story.trimEnd());
  former.push([story, before[1], before[2]]);
  story = next;
  tell(problem || (discardsEvents ? 'You acted in the middle of the scenario, so its later events were discarded. Press Undo to restore them.' : ''));
  return render();
}

// Undoes the last change. If the undo stack is empty, as after opening a link, removes the
// scenario's last line.
function undo() {
  const [text, event, count] = former.pop() || [story.trimEnd().replace(/[^\n]*$/, '')];
  // change() pushes onto the undo stack if `text` differs from `story`. Make them equal
  // first, so that an undo pushes nothing.
  story = text;
  change(text, event, count);
}

// ---- Advancing time ---------------------------------------------------------

// Returns the default time that a message takes to arrive, in ticks. It is short enough
// that a reply arrives well before the next heartbeat.
const usualDelay = () => Math.max(1, Math.round(view.heartbeat / 6));

// Advances playback. A `run` command with a message delay advances by one tick at a
// time, and any other event is passed in one step. At the end of the scenario, keeps
// the cluster running by lengthening the final `run` command or appending a new one.
function goOn() {
  const flow = flowHere();
  if (flow && (ticks < flow.ticks || (view.position === whole.end && ticks < MOST_TICKS))) {
    const text = cut(flow, ticks + 1);
    view = simulator.goOn(text);
    ticks++;
    if (ticks > flow.ticks) {
      whole.led.push(...view.ways.filter(([number, , , term]) => number === 0 && term !== undefined)
        .map(([, id, role, term]) => [view.position, ticks, id, role === 'leader' ? term : 0]));
      flow.ticks = ticks;
      played = story = text;
    }
  } else if (view.position < whole.end) {
    do look(view.position + 1, 1); while (!isStop());
  } else {
    const problem = load(`${textHere()}\nrun 1 delay=${flow ? flow.delay : usualDelay()}\n`);
    story = played;
    tell(problem);
  }
}

// Returns true if playback should skip this event. An event with commentary (a `say`
// line) is never skipped. A lesson about a Raft rule skips all other events. An
// ordinary scenario skips only checks, such as `expect`.
const isSilent = (event) => (whole.checks[event] || Boolean(lessonHere())) && !whole.told.some(([at, verb]) => at === event && verb === 'say');
const isStop = () => view.position === 0 || view.position === whole.end || !isSilent(view.position);

// Moves forwards or backwards by one event, for the step buttons. An event that runs
// the cluster for many ticks is divided into smaller steps, of half a heartbeat
// interval each.
function step(direction) {
  const flow = flowHere(), stride = Math.ceil(view.heartbeat / 2), next = ticks + direction * stride;
  if (flow && next > 0 && (direction < 0 || ticks < flow.ticks)) look(view.position, next);
  else do look(view.position + direction); while (!isStop());
}

// ---- Scenarios in URLs ------------------------------------------------------

const scenarios = new Map(); // the text of each built-in scenario, by name
const titleOf = (name) => /^title +(.*)/m.exec(scenarios.get(name))?.[1];
const nameHere = () => [...scenarios.keys()].find((name) => scenarios.get(name) === played);

// The view that the page shows, as named after the "&" in its URL. It is '' for the
// simulator, 'embed' for the simulator embedded in another page, 'live' for the real
// cluster, and 'figure' for the list of Raft rules.
let part = '';

// Returns the URL fragment for the position on display. #fig8@20 means event 20 of the built-in
// scenario fig8. Any other scenario is included in full.
function linkHere() {
  const name = nameHere(), at = isAtEnd() && !name ? '' : `@${view.position}${ticks ? `.${ticks}` : ''}`;
  return `#${name || encodeURIComponent(story.replace(/\n?$/, '\n'))}${at}`;
}

const decodeLink = (text) => { try { return decodeURIComponent(text); } catch { return undefined; } };

// Parses the URL fragment into {text, event, count, problem}: a scenario, the event and
// tick to show, and any error message. Returns undefined if the URL has no scenario. If
// the link was cut short, the scenario consists of the lines that are complete.
function readLink() {
  const [, text, event, count] = /^#?(.*?)(?:@(\d+)(?:\.(\d+))?)?$/.exec(location.hash.split('&')[0]);
  if (!text) return undefined;
  const known = scenarios.get(text), named = known || decodeLink(text);
  if (named === undefined || (!named.endsWith('\n') && simulator.play(named))) {
    const left = decodeLink(/^.*%0A|/i.exec(text)[0]);
    return {text: left || FIRST, problem: `This link is incomplete: ${left ? 'the end of its scenario' : 'its scenario'} is missing. Check that you copied the whole link.`};
  }
  // A scenario with quiz questions opens at its first event, because its end would
  // reveal the answers.
  const asks = named.includes('Predict:');
  return {text: named, event: Number(event ?? (known || asks ? 0 : LAST)), count: Number(count ?? MOST_TICKS)};
}

// ---- Saving state across reloads --------------------------------------------

// The URL fragment that the page last put in the address bar. It holds only the
// scenario and position, so that it can be shared. Private state, such as quiz answers,
// is saved in sessionStorage instead.
let address = location.hash;
// The value that `address` had before its last change. After a reload, the saved state
// is restored only if it belongs to the URL. A reload that begins just as the URL
// changes still loads the old URL, so both values must be accepted.
let previousAddress = address;

function showLink() {
  previousAddress = address;
  address = linkHere() + (part && `&${part}`);
  history.replaceState(null, '', address);
  byId('whole').href = linkHere();
}

function save() {
  const all = {address, previousAddress, text: story, event: view.position, count: ticks, former: former.slice(-30),
    answered: [...answered], reached: [...reached], isRunning: time.isRunning};
  try { sessionStorage.setItem('raft', JSON.stringify(all)); } catch { /* storage is blocked, so a reload restores only the URL */ }
}

function readSaved() {
  const isReload = performance.getEntriesByType('navigation')[0].type === 'reload';
  // The state that save() stored. It stays undefined if the browser blocks
  // sessionStorage.
  let all;
  try { all = JSON.parse(sessionStorage.getItem('raft')); } catch { /* storage is blocked, so nothing was saved */ }
  return isReload && [all?.address, all?.previousAddress].includes(location.hash) ? all : undefined;
}

// ---- Opening scenario files -------------------------------------------------

async function openFile(file) {
  const reject = (problem) => { byId('stories').close(); tell(`${file.name} ${problem}`); };
  if (file.size > MAX_SCENARIO_BYTES) return reject('is larger than 1 MiB, the limit for a scenario.');
  const bytes = await file.arrayBuffer().catch(() => undefined);
  if (!bytes) return reject('cannot be read. Check that it is a file, not a folder.');
  const text = decode(bytes).replace(/\r\n?/g, '\n'); // decode() also strips a byte-order mark
  if (/[\0\ufffd]/.test(text)) return reject(`is ${/^\ufffd*.?\0/.test(text) ? 'UTF-16' : 'not UTF-8 text'}. Save it as UTF-8 and open it again.`);
  if (!/^\s*servers\s/mi.test(text)) return reject('is not a scenario. A scenario needs a line such as “servers 5”.');
  openText(text);
  // If the scenario has an error, open the editor so that the user can fix it.
  byId('story').closest('details').open ||= byId('problem').textContent !== '';
}
