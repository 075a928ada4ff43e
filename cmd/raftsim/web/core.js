// core.js - a wrapper around the simulator's WebAssembly module (wasm/module.c).

const LAST = 0x7fffffff;
// The size of the largest scenario file that raftsim accepts.
const MAX_SCENARIO_BYTES = 1 << 20;
// By default, the simulator returns only this many entries from the end of each log.
const LATEST = 20;

const encode = (text) => new TextEncoder().encode(text);
const decode = (bytes) => new TextDecoder().decode(bytes);

// A stub for the file system calls (WASI) of the WebAssembly module. Anything that the
// module writes to a file is discarded.
const none = () => 0;
const stop = () => { throw new Error('out of memory'); };
const IMPORTS = {wasi_snapshot_preview1: {fd_close: none, fd_seek: none, fd_write: none, proc_exit: stop}};

// Runs the simulator's WebAssembly module. The class keeps a spare instance of the
// module ready, to replace one that crashes. Creating the replacement on demand might
// fail, because some browsers refuse to instantiate a large module synchronously.
class Simulator {
  static async of(module) {
    const simulator = new Simulator();
    simulator.module = module;
    await simulator.prepare();
    simulator.start();
    return simulator;
  }

  async prepare() {
    this.next = (await WebAssembly.instantiate(this.module, IMPORTS)).exports;
  }

  start() {
    // A spare WebAssembly instance is prepared in the background, to replace one that
    // crashes. Use the spare if it is ready, and otherwise create an instance now.
    this.calls = this.next || new WebAssembly.Instance(this.module, IMPORTS).exports;
    this.calls._initialize();
    this.text = undefined; // the scenario text that this instance last played
    this.next = undefined;
    this.isReady = this.prepare();
  }

  ask(name, ...values) {
    const at = this.calls[name](...values);
    return decode(new Uint8Array(this.calls.memory.buffer, at, this.calls.answer_bytes()));
  }

  // Plays a scenario. Returns an error message if it cannot be played, otherwise ''.
  play(text) {
    if (text === this.text) return '';
    const bytes = encode(text.replaceAll('\0', '\ufffd') + '\0');
    if (bytes.length > MAX_SCENARIO_BYTES) return 'The scenario is larger than the limit of 1 MiB.';
    try {
      const room = this.calls.room(bytes.length);
      new Uint8Array(this.calls.memory.buffer, room, bytes.length).set(bytes);
      const problem = this.ask('play');
      if (!problem) this.text = text;
      return problem;
    } catch (error) {
      this.start(); // an instance that has trapped is unusable, so replace it
      return `The simulator crashed (${error.message}). To see where, save the scenario and run raftsim FILE.`;
    }
  }

  // Calls a function of the WebAssembly module, and parses its JSON result into a cluster state.
  read(...question) {
    const seen = JSON.parse(this.ask(...question));
    // Old log entries are omitted. Put empty slots in their place, so that entry i is log[i - 1].
    seen.servers.forEach((server, i) => Object.assign(server, seen.machines[i], {log: Array(server.first - 1).concat(server.log),
      skipped: seen.duplicates.filter(([id]) => id === server.id).map(([, index]) => index)}));
    return seen;
  }

  // Returns the cluster's state after event number `position`, with the last `entries` entries of
  // each log. If `entries` is 0, returns whole logs, plus the scenario's title, line numbers and
  // quiz questions.
  look(position, entries = LATEST) {
    return this.read('look', position, entries);
  }

  // Simulates one more tick, and returns the new cluster state. The loaded scenario must end with a
  // command like `run 10 delay=2`, which then becomes `run 11 delay=2`.
  //
  // `text` must be the scenario's text after that change. It is only remembered, not simulated.
  goOn(text) {
    // Remember which scenario is loaded, so that play() does not simulate it again.
    this.text = text;
    return this.read('go_on', 1, LATEST);
  }
}
