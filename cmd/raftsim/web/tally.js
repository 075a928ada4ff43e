// tally.js - the table on a slide that counts both majorities of a membership change (section 6).

// Returns the old and the new voters of the first change in `frames`, as two bit masks.
function listsOf(frames) {
  const {voters, newVoters} = frames.flatMap(({servers}) => servers).flatMap(({log}) => log).find((entry) => entry[3]?.newVoters)[3];
  return [voters, newVoters];
}

// Returns a row for each leader once a change has begun: its last `index`, the set of servers that
// have `stored` that entry, and the lists of which it `needs` a majority.
function talliesOf({servers}) {
  return servers.filter((server) => server.role === 'leader' && configNameOf(server, servers)).map((leader) => {
    const index = lastOf(leader), [term] = entryOf(leader, index);
    const stored = servers.reduce((set, server, i) => (entryOf(server, index)?.[0] === term ? set | (1 << i) : set), 0);
    return {id: leader.id, index, stored, needs: [leader.voters, leader.newVoters]};
  });
}

function drawTallyCell(list, {needs, stored}) {
  if (!needs.includes(list)) return element('td', {class: 'unused'}, 'not needed');
  const count = idsIn(list & stored).length, size = idsIn(list).length, isMajority = count > size / 2;
  return element('td', {}, drawChips(list, stored), element('b', {class: isMajority ? 'right' : ''}, `${count} of ${size}${isMajority ? ' ✓' : ''}`));
}

// Draws the table. Until there is something to count, it only shows the two lists.
function drawTallies([lists, tallies]) {
  const rows = tallies.map((tally) => element('tr', {}, element('th', {scope: 'row'}, `S${tally.id}’s entry ${tally.index}`),
    ...lists.map((list) => drawTallyCell(list, tally))));
  if (rows.length === 0) return [row('th', ['old list', 'new list']), row('td', lists.map((list) => drawChips(list)))];
  return [row('th', ['who has', 'old list', 'new list']), ...rows];
}

// Returns the two groups that could decide separately after a direct switch, each as {ids, label}:
// the old voters that have not heard of the change, and the new voters that have.
const majoritiesOfChange = ({servers}, [oldList, newList]) => [
  {ids: idsIn(oldList).filter((id) => !servers[id - 1].newVoters), label: 'old majority'},
  {ids: idsIn(newList).filter((id) => servers[id - 1].newVoters), label: 'new majority'}];
