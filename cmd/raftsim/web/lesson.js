/* lesson.js - plays the lessons that show what each Raft rule is for.
 *
 * A lesson is a captioned scenario in which one rule is disabled
 * (tests/scenarios/without-RULE.raft). The user can turn the rule back on at any step to compare,
 * so both versions must have the same steps. */

// Each Raft rule is needed for safety, is needed for liveness, or is redundant. This table has a
// [heading, definition] for each kind. A lesson's first caption starts with the kind of its rule,
// as in "Safety:".
const RULE_KINDS = {
  Safety: ['Rules for safety', 'Safety means that nothing bad ever happens: no committed write is lost, and no client gets a wrong answer.'],
  Liveness: ['Rules for liveness', 'Liveness means that something good eventually happens: a leader is elected, and writes are committed and applied.'],
  Redundant: ['A rule that others cover', 'A rule is called redundant if Raft stays correct without it: no data is lost, and the cluster still makes progress.'],
};
// How long playback shows each step. The text of earlier steps stays on display.
const LESSON_STEP_MS = 2500;

// Returns the scenario name of the lesson about the Raft rule `tag`. For RV_2, "without-rv2" runs
// with the rule disabled. If `variant` is 'with', the result is "with-rv2", which runs with it
// enabled.
const lessonName = (tag, variant = 'without') => `${variant}-${tag.toLowerCase().replace(/[_.]/, '')}`;
const hasLesson = (tag) => scenarios.has(lessonName(tag));
const lessonTexts = () => [...scenarios].filter(([name]) => name.startsWith('without-')).map(([, text]) => text);
const tagOfLesson = (text) => TRIAL.exec(text)[3];
const kindOfLesson = (text) => /^say +(\w+):/m.exec(text)[1];

// Each lesson is a built-in scenario that disables one Raft rule, such as
// "without-rv2". This function adds a second version with the rule enabled, such as
// "with-rv2", so that a URL can refer to that version by name too.
function addLessonVariants() {
  lessonTexts().forEach((text) => scenarios.set(lessonName(tagOfLesson(text), 'with'), otherVariant(text)));
}

// Parses the scenario on display as a lesson: a series of captioned steps that shows why a Raft
// rule is needed. Returns undefined if the scenario is not a lesson.
function readLesson() {
  const [, , variant, tag] = TRIAL.exec(played) || [];
  if (!tag || scenarios.get(lessonName(tag, variant)) !== played) return undefined;
  const paragraphs = [];
  let followsMark = false;
  for (const [at, verb, text] of whole.told) {
    // In a lesson's script, the line `say TEXT` shows a caption. A line that starts with `mark`
    // makes playback pause at the next caption.
    if (verb === 'mark') {
      followsMark = true;
    } else if (paragraphs.at(-1)?.at === at) {
      paragraphs.at(-1).text += ` ${text}`;
    } else {
      // This `say` line starts a new caption. The caption appears when playback reaches position
      // `at` in the lesson's script.
      paragraphs.push({at, text, pauses: followsMark});
      followsMark = false;
    }
  }
  // A lesson's first paragraph introduces the Raft rule. Each later one is the caption of a step.
  const [introduction, ...steps] = paragraphs;
  return {tag, hasRule: variant === 'with', kind: kindOfLesson(played), introduction: introduction.text, steps};
}

const lessonHere = () => (whole.lesson ??= readLesson());
const lessonStepAt = (position) => lessonHere()?.steps.find(({at}) => at === position);

// A step of a lesson can span several scenario events. Returns the simulator's state
// after each event of the step on display.
function eventsOfStep() {
  const previous = lessonHere().steps.findLast(({at}) => at < view.position)?.at ?? 0;
  return Array.from({length: view.position - previous}, (_, i) => simulator.look(previous + 1 + i));
}

// Returns the message traffic to animate for the current playback step (see put_ways() in
// web_view.c for the format). A step is normally one scenario command. In a lesson, it covers all
// commands since the previous caption.
const waysHere = () => (lessonHere() ? eventsOfStep().flatMap(({ways}) => ways) : view.ways);

// Returns true if the page is showing the harm done by disabling a Raft rule, such as a lost write.
// A lesson that runs without its rule shows this harm at its end.
//
// The exception is a rule of the kind 'Redundant'. Other rules keep Raft correct without it, so
// there is no harm to show.
function showsDamage() {
  const lesson = lessonHere();
  return Boolean(lesson) && !lesson.hasRule && lesson.kind !== 'Redundant' && isAtEnd();
}

// Returns the client's latest request, for ring.js to draw.
//
// Some lessons disable a Raft rule and end with a stale read. We do not check the value that was
// read: any read shown at a lesson's harmful ending is labelled as stale.
const clientHere = () => view.client && {...view.client, isStale: view.client.isRead && showsDamage()};

// Finds committed entries that the newest leader lacks, as can happen in a lesson that disables a
// Raft rule. Returns {id, index} for each server's copy of such an entry. Outside a lesson, returns
// [].
function lostEntries() {
  const leader = leaderHere();
  if (!lessonHere() || !leader) return [];
  const committed = new Set();
  // Collect commits from the whole history, because a crash resets a server's commit index.
  for (let position = 1; position <= view.position; position++) {
    for (const server of simulator.look(position).servers) {
      server.log.slice(0, server.committed).forEach(([term], i) => committed.add(`${i + 1}:${term}`));
    }
  }
  const leaderHas = (index, term) => entryOf(leader, index)?.[0] === term || entryOf(leader, index)?.[1] === 's';
  return view.servers.flatMap(({id, log}) => log.flatMap(([term, mark], i) =>
    (mark !== 's' && committed.has(`${i + 1}:${term}`) && !leaderHas(i + 1, term) ? [{id, index: i + 1}] : [])));
}

// With a Raft rule disabled, the leader can lack committed entries that other servers still have.
// The page frames those servers' copies in red.
//
// Returns the legend for the red frames, or '' if `entries`, the list of framed copies, is empty.
function lostEntriesNote(entries) {
  if (entries.length === 0) return '';
  const note = `Red frame: the entry was marked as committed, but leader S${leaderHere().id} lacks it.`;
  const crashed = entries.find(({id}) => isDown(id));
  if (!crashed) return note;
  return `${note} Restarting S${crashed.id} would not bring the entry back: the leader would overwrite that server’s copy too.`;
}

/* ---- Navigation ---------------------------------------------------------- */

async function openLesson(tag) {
  pause();
  byId('rule').close();
  await openPart('play');
  openStory(lessonName(tag));
  // Remove the focus from the clicked button, so that the space bar pauses playback
  // instead of pressing the button again.
  document.activeElement.blur();
  run();
  // Delay the first step, so that the user can read the lesson's introduction.
  goOnIn(LESSON_STEP_MS / time.speed);
}

// A lesson shows what goes wrong without one Raft rule. This function switches that rule on or off,
// and stays at the same step, so that the user can compare the two outcomes.
function compareLesson() {
  pause();
  const done = lessonHere().steps.filter(({at}) => at <= view.position).length;
  change(otherVariant(played), 0);
  if (done > 0) jump(lessonHere().steps[done - 1].at);
}

// Opens the dialog that lists the lessons.
function chooseRule() {
  const button = (text) => {
    const {tag, says} = ruleOf(tagOfLesson(text));
    return element('button', {class: 'taken', 'data-without': tag, click: () => openLesson(tag)}, element('b', {}, tag), ` ${says}`);
  };
  byId('stories').close();
  byId('rule').replaceChildren(element('h2', {}, 'What is each rule for?'),
    element('p', {}, 'Choose a Raft rule to take away. A short scenario then shows what happens without it.'),
    ...Object.entries(RULE_KINDS).flatMap(([kind, [heading, definition]]) => [
      element('h3', {class: 'kind'}, heading), element('p', {class: 'hint'}, definition),
      ...lessonTexts().filter((text) => kindOfLesson(text) === kind).map(button)]),
    element('button', {class: 'kind', click: () => byId('rule').close()}, 'Close'));
  byId('rule').showModal();
}

const lessonButton = (tag, text) => element('button', {class: 'link', 'data-without': tag, click: () => openLesson(tag)}, text);

/* ---- Rendering ----------------------------------------------------------- */

// A lesson pauses at its key steps. This function returns the label for a key step's caption, such
// as "Outcome: ", or '' for any other step.
function labelOf(step) {
  if (!step.pauses) return '';
  if (lessonHere().hasRule) return 'With the rule: ';
  if (!isAtEnd()) return 'Decisive event: ';
  return showsDamage() ? 'Damage: ' : 'Outcome: ';
}

// Returns the narration for a lesson's current step, or undefined if no lesson caption applies.
//
// In the result, `now` is the caption, and `rules` lists the Raft rules evaluated since the
// previous caption. The two empty fields clear the page's other narration (see `news` in play.js).
function lessonNews() {
  const step = lessonStepAt(view.position);
  if (!step) return undefined;
  const evaluated = new Map(eventsOfStep().flatMap((event) => event.rules).map((rule) => [JSON.stringify(rule), rule]));
  return {now: labelOf(step) + step.text, told: '', before: '', rules: [...evaluated.values()]};
}

// If a lesson has reached its end and violates a safety property (Figure 3 of the Raft
// paper), returns a sentence that says so. Otherwise returns ''.
function violatedProperty() {
  const place = showsDamage() && /^without: +violates (\S+)/m.exec(played)?.[1];
  return place ? violationText(place) : '';
}

function drawIntroduction([kind, introduction]) {
  const [purpose, replacement] = introduction.slice(kind.length + 1).split('Without it,');
  return [element('p', {}, element('b', {}, `${kind}:`), purpose), element('p', {}, element('b', {}, 'Without it,'), replacement)];
}

// Draws the play/pause button, and the button that switches the demonstrated Raft rule on or off.
// Always draw both: removing a focused button would make a keyboard user lose their place.
function drawLessonButtons([label, hasRule, property]) {
  return [element('button', {'data-lesson': 'play', title: 'Key: Space', click: run}, label),
    element('button', {'data-lesson': 'compare', title: 'Key: R', click: compareLesson},
      `Show this ${hasRule ? 'without' : 'with'} the rule`),
    element('p', {}, property)];
}

function drawEarlierSteps([tag, kind, texts]) {
  return [...(texts.length > 0 ? [element('h3', {}, 'What happened before')] : []),
    element('ol', {}, ...texts.map((text) => element('li', {}, text))),
    element('p', {class: 'definition'}, RULE_KINDS[kind][1]),
    element('p', {class: 'toolbar'}, element('button', {class: 'link', 'data-lesson': 'choose', click: chooseRule}, 'Choose another rule'),
      ...searchButton(tag))];
}

function playLabel() {
  if (time.isRunning) return 'Pause';
  if (isAtEnd()) return 'Replay';
  return view.position === 0 ? 'Play' : 'Continue';
}

function drawLesson() {
  const lesson = lessonHere();
  byId('play').classList.toggle('in-lesson', Boolean(lesson));
  if (!lesson) return;
  const {tag, kind, hasRule, introduction, steps} = lesson;
  redraw('lesson-introduction', [kind, introduction], drawIntroduction);
  redraw('lesson-buttons', [playLabel(), hasRule, violatedProperty()], drawLessonButtons);
  redraw('lesson-steps', [tag, kind, steps.filter(({at}) => at < view.position).map(({text}) => text)], drawEarlierSteps);
}
