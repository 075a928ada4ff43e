// sessions.js - names client sessions and their writes, and draws the session table (section 8).
//
// A scenario opens session a with "a:begin", and calls its second write "a:2". The page shows that
// session as client A, and the write as A#2.

const opensSession = (word) => /^[\da-f]+:begin$/.test(word);
const isSerial = (word) => /^[\da-f]+:\d+$/.test(word);
const sessionName = (word) => word.split(':')[0].toUpperCase();
const serialText = (serial) => serial.replace(':', '#').toUpperCase();

// Splits a log entry's command into the lines of its box, as in ["A#2", "x=1"]. A real server's
// session IDs are too long to get a line.
function commandLines(command) {
  const [, opened] = /^session ([\da-f]{1,4}) begins$/.exec(command) || [];
  const [, serial, write] = /^([\da-f]{1,4}:\d+) (.*)/.exec(command) || [];
  if (opened) return ['open', sessionName(opened)];
  return serial ? [serialText(serial), write] : [command];
}

// Describes a row of the session table. A scenario's writes have no conditions, so the recorded
// reply is always a success.
const sessionText = ([id, number]) => sessionName(id) + (number ? `#${number}: saved` : ': none yet');

// Draws the table cell for a simulated server's session table.
const drawSessions = ({sessions}) => element('td', {class: 'sessions'},
  element('div', {title: 'Each client’s latest serial number, and the reply to that write'},
    ...sessions.map((session) => element('span', {}, sessionText(session)))));
