// membership.js - shows membership changes (section 6): the configuration that each server uses,
// the majorities that a decision needs, and the learners.
//
// A configuration is {voters, newVoters, learners}, three bit masks of servers. During joint
// consensus, `voters` is C_old and `newVoters` is C_new. At other times `newVoters` is 0.

const idsIn = (set) => [1, 2, 3, 4, 5, 6, 7, 8, 9].filter((id) => has(set, id));
const membersText = (set) => listText(idsIn(set).map((id) => `S${id}`));

// Returns the DOM nodes that show a name such as "C_old" with a subscript, as in the
// Raft paper.
function withSubscript(name) {
  const [base, subscript] = name.split('_');
  return subscript ? [base, element('sub', {}, subscript)] : [base];
}

/* ---- Configuration entries ----------------------------------------------- */

// This function returns the index of the last configuration entry before `index` in a server's log,
// or undefined if it finds none.
function configIndexBefore({log, first = 1}, index) {
  // Older log entries may be missing, because the simulator sends only the end of each
  // log. Stop at the first missing entry.
  for (let i = index - 1; log[i - first]; i--) {
    if (log[i - first][1] === 'c') return i;
  }
  return undefined;
}

// Returns {name, members, description} for the configuration entry at `index` in a server's log.
// `members` is a short label such as "S1,2,3". Only simulated servers report an entry's members, so
// for a raftd server the label is ''.
function describeConfigEntry(server, index) {
  const configAt = (at) => entryOf(server, at)?.[3];
  const config = configAt(index), shortList = (set) => `S${idsIn(set).join()}`;
  if (!config) return {name: 'config', members: '', description: 'a configuration'};
  const {voters, newVoters, learners} = config;
  if (newVoters) {
    return {name: 'C_old,new', members: `${shortList(voters)}→${shortList(newVoters)}`,
      description: `the joint configuration C_old,new, where C_old is ${membersText(voters)}, and C_new is ${membersText(newVoters)}`};
  }
  if (learners) {
    return {name: 'learner', members: `${shortList(voters)}+${shortList(learners)}`,
      description: `a configuration in which ${membersText(voters)} can vote, and ${membersText(learners)} cannot vote yet`};
  }
  const isNew = configAt(configIndexBefore(server, index))?.newVoters === voters;
  return {name: isNew ? 'C_new' : 'config', members: shortList(voters),
    description: `the configuration ${isNew ? 'C_new ' : ''}of ${membersText(voters)}`};
}

/* ---- Displayed configurations -------------------------------------------- */

// Servers can disagree about the configuration. Returns the servers whose configurations the page
// shows: all leaders, or else the one server that seems most current. The list may be empty.
function referenceServers(servers) {
  const newestFirst = (role) => servers.filter((server) => server.role === role).sort((a, b) => b.term - a.term);
  const lastTerm = ({log}) => log.at(-1)?.[0] || 0;
  // Show the configuration of every leader, highest term first. There can be several, if an
  // outdated leader has not stepped down yet.
  if (newestFirst('leader').length > 0) return newestFirst('leader');
  const byLog = servers.filter(({voters}) => voters).sort((a, b) => lastTerm(b) - lastTerm(a) || b.log.length - a.log.length);
  // There is no leader, so show the configuration of the candidate with the highest term. If there
  // is no candidate either, use the server with the most up-to-date log.
  return [...newestFirst('candidate'), ...byLog].slice(0, 1);
}

// Returns the paper's name for a server's configuration: "C_old", "C_old,new" or "C_new". Returns
// '' if there has been no membership change.
function configNameOf({config, voters}, servers) {
  if (config || !voters) return config;
  // The simulator normally supplies the name, in `config`, but only after some server has used
  // C_old,new. With a Raft rule disabled, a log can hold a C_old,new entry that no server has used.
  // Look for such an entry, and work out the name from it.
  const joint = servers.flatMap(({log}) => log.slice(-LATEST)).find((entry) => entry[3]?.newVoters);
  if (!joint) return '';
  // A C_old,new entry lists the voters of C_new. A server with exactly those voters uses C_new.
  return voters === joint[3].newVoters ? 'C_new' : 'C_old';
}

// Returns true if some server uses C_old,new, or if some use C_old while others use C_new.
function isInTransition(servers) {
  const names = servers.map((server) => configNameOf(server, servers));
  return names.includes('C_old,new') || (names.includes('C_old') && names.includes('C_new'));
}

// Returns what ring.js needs to draw a server's membership: whether it is a member or a
// learner, which configuration it uses, and whether it is in C_old or C_new.
function membershipOf(server, servers) {
  const references = referenceServers(servers), {id} = server, name = configNameOf(server, servers);
  if (references.length === 0) return {};
  const {voters, newVoters, learners} = references[0];
  const halves = [['C_old', voters], ['C_new', newVoters]].filter(([, set]) => has(set, id)).map(([half]) => half);
  return {
    isMember: references.some((other) => has(other.voters | other.newVoters | other.learners, id)),
    isLearner: has(learners, id),
    uses: name && isInTransition(servers) ? `uses ${name}` : '',
    belongsTo: newVoters && halves.length > 0 ? `in ${halves.join(' + ')}` : '',
  };
}

// Returns a candidate's or leader's progress towards a majority, or undefined if there is nothing
// to count. The result has two fields:
// - `set`: the servers that voted for the candidate, or that stored the leader's last entry
// - `what`: a label for display
function tallyOf({role, votes, peers, log}) {
  if (role === 'candidate') return {what: 'Vote granted', set: votes};
  if (role !== 'leader' || log.length === 0) return undefined;
  const set = peers.reduce((bits, peer, i) => (peer?.[0] >= log.length ? bits | (1 << i) : bits), 0);
  return {what: `Entry ${log.length} confirmed`, set};
}

// Returns the data for the panel that shows which majorities a membership change needs
// (see drawMajorities()). Returns an empty list if no membership change is in progress.
function majoritiesOf(servers) {
  return referenceServers(servers).filter(({learners}) => learners || isInTransition(servers)).map((server) => {
    const {id, role, voters, newVoters, learners, log} = server;
    // Leave the configuration unnamed while new servers catch up as learners. Otherwise the panel
    // might show "C_new", left over from the previous membership change, and this change would look
    // finished.
    const name = learners && !newVoters ? '' : configNameOf(server, servers);
    return {id, role, name, voters, newVoters, learners, index: configIndexBefore({log}, log.length + 1), tally: tallyOf(server)};
  });
}

const drawChips = (set, filled = 0) => element('span', {class: 'chips'},
  ...idsIn(set).map((id) => element('span', {class: has(filled, id) ? 'filled' : ''}, `S${id}`)));

// Draws the voters of one configuration, and says how many are needed for a majority. The optional
// `tally` marks those that have voted for the candidate, or have stored the leader's last entry.
function drawMajority(name, set, tally) {
  const size = idsIn(set).length, needed = Math.floor(size / 2) + 1, count = idsIn(set & tally?.set).length;
  const text = tally ? `${tally.what} by ${count} (${needed} needed)` : `A majority is ${needed} of ${size}.`;
  return element('li', {'data-majority': name}, element('b', {}, ...withSubscript(name)), drawChips(set, tally?.set),
    element('span', {class: count >= needed ? 'right' : ''}, `${text}${count >= needed ? ' ✓' : ''}`));
}

function drawConfiguration({id, role, name, voters, newVoters, learners, index, tally}) {
  const title = {leader: 'Leader', candidate: 'Candidate'}[role] || 'Server';
  const heading = element('h3', {}, `${title} S${id} uses `, ...withSubscript(name || 'this configuration'),
    index ? ` (entry ${index})` : '', newVoters ? ' and needs both majorities:' : ':');
  const rows = newVoters ? [drawMajority('C_old', voters, tally), drawMajority('C_new', newVoters, tally)]
    : [drawMajority(name || 'Voters', voters, tally)];
  if (learners) {
    rows.push(element('li', {'data-majority': 'Learners'}, element('b', {}, 'Learners'), drawChips(learners, role === 'leader' ? tally?.set : 0),
      element('span', {}, 'Learners receive the log, but do not vote.')));
  }
  return [heading, element('ul', {}, ...rows)];
}

const drawMajorities = (configurations) => configurations.flatMap(drawConfiguration);
