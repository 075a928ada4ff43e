/* deck.js - turns scenarios into slides, one for each caption. A chapter has one run. A lesson
 * has two, with and without its rule. "Write a lesson" in docs/scenarios.md describes
 * how they are written. */

// The chapters in reading order, by the name in their links. `parts` are their scenarios.
const CHAPTERS = new Map([
  ['intro', {section: 5, title: 'Elect a leader and copy a log', parts: ['intro-one-server', 'intro-cluster']}],
  ['membership', {section: 6, title: 'Replace a server', parts: ['intro-membership', 'intro-membership-split', 'intro-membership-unsafe']}],
  ['snapshots', {section: 7, title: 'Take and send a snapshot', parts: ['intro-snapshots']}],
  ['clients', {section: 8, title: 'Retry a write and read safely', parts: ['intro-retries', 'intro-reads']}],
]);
// A word between asterisks is new. In the introduction, its part of the picture is hidden until then.
const NEW_WORD = /\*(\w[^*]*)\*/g;

const sentencesOf = (text) => text.split(/(?<=[.?]) /);
const capitalized = (text) => text.replace(/./, (first) => first.toUpperCase());
const newWordsOf = ({headline}) => [...headline.matchAll(NEW_WORD)].map(([, word]) => word.replaceAll(' ', '-'));

// Joins consecutive `say` lines into captions. Returns them as {at, sentences, chapter}, where `at`
// is the number of the preceding event, and `chapter` is the text of the latest `mark` line.
function captionsOf({told}) {
  const captions = [];
  let chapter = '';
  for (const [at, verb, text] of told) {
    const last = captions.at(-1);
    if (verb === 'mark') chapter = text;
    else if (last?.at === at && last.chapter === chapter) last.text += ` ${text}`;
    else captions.push({at, text, chapter});
  }
  return captions.map(({text, ...caption}) => ({...caption, sentences: sentencesOf(text.replaceAll("'", '’'))}));
}

// Returns the ids of the servers that become leader in the course of `frames`.
const winnersOf = (frames) => frames.at(-1).servers
  .filter(({id, role}) => role === 'leader' && frames.some(({servers}) => servers[id - 1].role !== 'leader')).map(({id}) => id);

// Returns what all pictures of the scenario `text` have in common: the log's `indexes`, the names of
// the `clients`, the details that it `shows`, and the two `lists` of a membership change.
function pictureOf(text, frames) {
  const first = Number(/^# first index: (\d+)/m.exec(text)?.[1] ?? 1), last = Math.max(first, ...frames.flatMap(({servers}) => servers.map(lastOf)));
  const shows = /^# shows: (.*)/m.exec(text)?.[1].split(' ') || [];
  const clients = [...new Set(frames.at(-1).requests.map(({client}) => client))];
  return {shows, indexes: Array.from({length: last - first + 1}, (_, i) => first + i), clients: clients.length > 0 ? clients : [''],
    lists: shows.includes('majorities') ? listsOf(frames) : undefined};
}

// Makes the slides for the runs of one scenario. `names` are the runs' built-in scenarios. A slide has:
// - `headline`: the opening sentences that all runs share
// - `sides`: for each run, its name, the rest of its caption, and its frames since the previous slide
// - `isSplit`: true from the first caption that differs between the runs
// - `answer`: 'Yes' or 'No', if the first run's caption has such a sentence
// - `winners`, `begins` (the previous slide's event) and the fields of pictureOf(), for scene.js
function slidesOf(names) {
  const runs = names.map((name) => record(scenarios.get(name))), captions = runs.map(captionsOf);
  const picture = pictureOf(scenarios.get(names[0]), runs.flatMap(({frames}) => frames));
  let isSplit = false;
  return captions[0].map(({sentences, chapter}, i) => {
    const differs = sentences.findIndex((sentence, k) => captions.some((all) => all[i].sentences[k] !== sentence));
    const shared = differs < 0 ? sentences.length : differs;
    const sides = captions.map((all, side) => ({name: names[side], says: all[i].sentences.slice(shared).join(' '),
      frames: runs[side].frames.slice((all[i - 1] || all[i]).at, all[i].at + 1)}));
    isSplit ||= sides.some(({says}) => says);
    return {...picture, chapter, sides, isSplit, headline: sentences.slice(0, shared).join(' '),
      answer: sentences.find((one) => /^(Yes|No)\.$/.test(one))?.slice(0, -1),
      begins: sides[0].frames[0].position, winners: sides.flatMap(({frames}) => winnersOf(frames))};
  });
}

function chapterSlides(name) {
  return CHAPTERS.get(name).parts.flatMap((scenario) => slidesOf([scenario]))
    .map((slide, i, all) => ({...slide, hidden: name === 'intro' ? all.slice(i + 1).flatMap(newWordsOf) : ['timer']}));
}

// The first slide of a lesson asks its question, and the last one answers it without a picture.
// A terminal plays one run, but the slides show both, so their prediction says which one it means.
function lessonSlides(tag) {
  return slidesOf([lessonName(tag, 'with'), lessonName(tag)]).map((slide, i, all) => ({...slide,
    headline: i === 0 ? questionOf(tag) : slide.headline.replace('Predict:', 'Predict: in Raft,'),
    isAnswer: i === all.length - 1,
    hidden: slide.shows.includes('timer') ? [] : ['timer']}));
}

// Returns the presentation `name`, which is a chapter or a lesson's scenario, as {name, tag, slides}.
// `tag` names the rule that a lesson disables.
function readDeck(name) {
  const tag = CHAPTERS.has(name) ? undefined : tagOfLesson(scenarios.get(name));
  const slides = tag ? lessonSlides(tag) : chapterSlides(name);
  look(view.position, ticks || undefined); // gives the simulator back to the playground
  return {name, tag, slides};
}
