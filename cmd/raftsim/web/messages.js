// messages.js - computes the labels and positions of the Raft messages that ring.js draws between
// the servers, and animates their delivery.

const WAVE_MS = 550, MAX_WAVES = 5, MAX_ON_LINK = 5;

// Returns a message's CSS class and short label. The page gives each term a colour, and
// an AppendEntries request gets the colour of its first entry's term.
function looksOf(kind, text) {
  const terms = /entries=\[(.*?)\]/.exec(text)?.[1].split(',') || [];
  if (text.includes(' refused')) return ['refusal', 'no'];
  switch (kind) {
    case 'request-vote': return ['vote', 'vote?'];
    case 'pre-vote': return ['vote', 'PreVote?'];
    case 'vote': case 'pre-vote-reply': return ['vote', 'yes'];
    case 'append': return [`entry ${termClass(terms[0])}`, terms.length > 3 ? `${terms.length} entries` : terms.join(' ')];
    case 'append-reply': case 'snapshot-reply': return ['answer', '✓'];
    case 'heartbeat': case 'snapshot-heartbeat': return ['heartbeat', '♥'];
    case 'snapshot': return ['vote', text.replace(/.* bytes=(\d+)\.\.(\d+) .*/, 'bytes $1–$2')];
    case 'timeout-now': return ['vote', 'TimeoutNow'];
    default: return ['vote', kind];
  }
}

function messageOf(key, text) {
  const [words, from, to, kind] = /^S(\d+)>S(\d+) (\S+)/.exec(text), [look, label] = looksOf(kind, text);
  const description = `${MESSAGE_NAMES[kind]} from S${from} to S${to} (${text.slice(words.length + 1)})`;
  return {key: `m${key}`, words, from: Number(from), to: Number(to), look, label, text, description};
}

// Labels an AppendEntries request with the writes that it carries, if there are only one or two and
// the sender still has them.
function withWrites(message, servers) {
  const [, previous, terms] = /prev=(\d+):\d+ entries=\[(\d+(?:,\d+)?)\]/.exec(message.text) || [];
  const writes = terms?.split(',').map((term, i) => {
    const [own, mark, write] = servers[message.from - 1].log[Number(previous) + i] || [];
    return own === Number(term) && (mark === 'n' ? 'no-op' : abbreviate(commandLines(readable(write)).join(' ')));
  });
  return writes?.every(Boolean) ? {...message, label: writes.join(' ')} : message;
}

// Returns the messages in flight, ready for drawing.
//
// `delay` is the number of ticks that a message takes between neighbouring servers. Omit it if the
// user delivers messages by hand.
function messagesOf(messages, delay) {
  const count = view.servers.length;
  const kinds = {}, links = {};
  return messages.map(([number, age, text]) => {
    const message = withWrites(messageOf(number, text), view.servers), {words, from, to} = message;
    const nth = kinds[words] = (kinds[words] || 0) + 1, place = links[[from, to]] = (links[[from, to]] || 0) + 1;
    // Servers are drawn in a circle, and a message to a more distant server takes longer. This
    // formula must match player_network.c.
    const apart = Math.abs(from - to), takes = delay && delay * Math.min(apart, count - apart);
    // In the returned message, `words` is how a scenario command would name it ("S1>S2 vote").
    // The field `at` is how far it has traveled, from 0 (sender) to 1 (receiver).
    return {...message, place, words: nth > 1 ? `${words} nth=${nth}` : words,
      // Position the message on its link. There are three cases:
      // - The user delivers messages by hand: they wait in a queue.
      // - The user's system asks for reduced motion: the message stays near the middle.
      // - Otherwise, the message moves towards its receiver with each tick.
      ...(!delay ? {at: 0.78 - 0.19 * (place - 1)} : isCalm() ? {at: 0.45}
        : {at: Math.min(age / takes, 0.92), perTick: age < takes ? 1 / takes : 0})};
  });
}

// Returns the messages to draw, at most MAX_ON_LINK for each link. If a link has more,
// the label of the last one drawn says how many more.
function drawnOf(messages) {
  return messages.filter(({place}) => place <= MAX_ON_LINK).map((message) => {
    const more = message.place < MAX_ON_LINK ? 0
      : messages.filter(({from, to}) => from === message.from && to === message.to).length - MAX_ON_LINK;
    return more ? {...message, key: `${message.key}+${more}`, label: `${message.label} +${more}`} : message;
  });
}

// Works out the timing for the animation of one scenario command. The argument lists what happened,
// in order (see put_ways() in web_view.c).
//
// Returns two schedules:
// - `waves`: when each message starts and stops moving
// - `turns`: when each server's role, term or votes change
function wavesOf(ways) {
  // `left` maps a message's number to the time at which it leaves its sender. In this animation,
  // every message takes one unit of time to reach its receiver.
  const left = new Map(), waves = [], turns = [];
  let now = 0;
  for (const [number, second, text, term] of ways) {
    if (number === 0 && term !== undefined) {
      turns.push({at: now, id: second, role: text, term, votes: text === 'candidate' ? 1 << (second - 1) : undefined});
    } else if (text === undefined) {
      // A message was sent. Start moving it once all messages delivered so far have arrived on
      // screen, so that a reply never leaves before its request arrives.
      left.set(number, now);
    } else {
      const begins = left.get(number) || 0, message = messageOf(`w${number}`, text);
      if (second) now = Math.max(now, begins + 1);
      waves.push({...message, begins, ends: begins + (second ? 1 : 0.5)});
      if (second && message.label === 'yes') turns.push({at: now, id: message.to, vote: 1 << (message.from - 1)});
    }
  }
  return {waves, turns};
}

// Returns the servers' states at `time` during an animation. `turns` lists the changes
// of role, term and votes, each with the time at which it happens.
const serversAt = (servers, turns, time) => servers.map((server) => turns.filter(({id, at}) => id === server.id && at <= time)
  .reduce((now, {role = now.role, term = now.term, votes = now.votes, vote = 0}) => ({...now, role, term, votes: votes | vote}), server));

const isCalm = () => matchMedia('(prefers-reduced-motion: reduce)').matches;
// The message animation that is running. Calling end() skips to its end. If no animation is
// running, `end` is undefined.
const film = {end: undefined};

// Animates the messages of an event, then calls done(). A lost message disappears halfway.
function play(ring, ways, done) {
  const {waves, turns} = wavesOf(ways), length = Math.max(0, ...waves.map(({ends}) => ends)), before = ring.cluster;
  let timer;
  if (isCalm() || length === 0 || length > MAX_WAVES) return done();
  byId('now').classList.add('past');
  film.end = () => {
    clearTimeout(timer);
    film.end = undefined;
    byId('now').classList.remove('past');
    done();
  };
  const show = (time) => {
    if (time >= length) return film.end();
    ring.draw({...before, servers: serversAt(before.servers, turns, time), messages: waves
      .filter(({begins, ends}) => begins <= time && time < ends)
      .map((wave) => ({...withWrites(wave, view.servers), at: time - wave.begins, perTick: 1}))}, WAVE_MS);
    timer = setTimeout(show, WAVE_MS / 2, time + 0.5);
  };
  return show(0);
}
