import { linePrefixBytes } from '@kubelab/history/container-logs';
import { newline } from '@kubelab/history/log-lines';
import { RE2JS } from 're2js';
import type { TimeSlicer } from './time-slicer.js';

/** The transition table is cleared when the DFA has this many states. */
const statesMax = 512;
/** Special table entries that are not states. */
const unknownEntry = 0;
const matchEntry = -1;
const noMatchEntry = -2;
/** The state at the beginning of a line. */
const startState = 1;

/**
 * Internal constants of re2js: the end-of-text rune, the flags for the beginning of the text, and the
 * unanchored search mode.
 */
const endOfText = -1;
const beginningOfText = 1 | 4;
const unanchored = 0;

interface State {
  readonly isMatch: boolean;
}

interface Scan {
  readonly body: Buffer;
  readonly matchStarts: number[];
  lineStart: number;
  offset: number;
  state: number;
}

/**
 * Searches log lines for a regular expression with the lazy DFA of re2js, and caches the DFA's transitions in
 * a table that is indexed by state and byte. That is several times as fast as RE2JS.test() for each line, and
 * it can pause within a line.
 */
export class Automaton {
  readonly #dfa: ReturnType<RE2JS['re2']>['dfa'];
  readonly #table = new Int16Array(statesMax * 256);
  readonly #stateIds = new Map<State, number>();
  readonly #states = new Map<number, State>();

  constructor(pattern: string) {
    this.#dfa = RE2JS.compile(pattern).re2().dfa;
    this.#reset();
  }

  /** Implements Matcher (matcher.ts). */
  async search(body: Buffer, fromOffset: number, slicer: TimeSlicer): Promise<number[]> {
    const scan: Scan = {
      body,
      matchStarts: [],
      lineStart: fromOffset,
      offset: fromOffset + linePrefixBytes,
      state: startState,
    };
    for (;;) {
      scanWithTable(this.#table, scan);
      if (scan.offset >= body.length) return scan.matchStarts;
      this.#step(scan);
      if (slicer.shouldPause) await slicer.pause();
    }
  }

  /** Takes a transition that the table lacks. Only transitions for ASCII are added to the table. */
  #step(scan: Scan): void {
    const dfa = this.#dfa;
    const byte = scan.body[scan.offset] ?? newline;
    const { rune, width } = byte < 0x80 ? { rune: byte, width: 1 } : runeAt(scan.body, scan.offset);
    const transitionFrom = (state: State | undefined): State | null =>
      byte === newline
        ? dfa.step(state, dfa.numClasses, endOfText, unanchored)
        : dfa.step(state, dfa.runeClass(rune), rune, unanchored);
    const currentState = this.#states.get(scan.state);
    let nextState = this.#states.size < statesMax - 1 ? transitionFrom(currentState) : null;
    if (nextState === null) {
      // This table or re2js's cache is full, so reset the cache.
      const restoredState: State = dfa.resetCache(currentState);
      this.#reset();
      scan.state = this.#idOf(restoredState);
      nextState = transitionFrom(restoredState);
      if (nextState === null) throw new Error('an empty cache has room for a state');
    }
    const entry = nextState.isMatch ? matchEntry : byte === newline ? noMatchEntry : this.#idOf(nextState);
    if (byte < 0x80) this.#table[scan.state * 256 + byte] = entry;
    else if (entry === matchEntry) endLine(scan, true);
    else {
      scan.state = entry;
      scan.offset += width;
    }
  }

  #reset(): void {
    if (this.#states.size > 0) this.#table.fill(unknownEntry);
    this.#stateIds.clear();
    this.#states.clear();
    this.#idOf(this.#dfa.start({ context: () => beginningOfText }, 0));
  }

  #idOf(state: State): number {
    const id = this.#stateIds.get(state) ?? startState + this.#states.size;
    this.#stateIds.set(state, id);
    this.#states.set(id, state);
    return id;
  }
}

/** Advances to the end of the body, or to the first transition that the table lacks. */
function scanWithTable(table: Int16Array, scan: Scan): void {
  const { body } = scan;
  const { length } = body;
  while (scan.offset < length) {
    let { offset, state } = scan;
    let entry = unknownEntry;
    for (; offset < length; offset++) {
      entry = table[(state << 8) | (body[offset] ?? 0)] ?? unknownEntry;
      // Most bytes leave the state as it is. This branch looks redundant, but the CPU predicts it, and
      // starts the next lookup without waiting for this one.
      if (entry === state) continue;
      if (entry <= unknownEntry) break;
      state = entry;
    }
    scan.offset = offset;
    scan.state = state;
    if (entry >= unknownEntry) return;
    endLine(scan, entry === matchEntry);
  }
}

function endLine(scan: Scan, isMatch: boolean): void {
  const { body, offset } = scan;
  if (isMatch) scan.matchStarts.push(scan.lineStart);
  scan.lineStart = body[offset] === newline ? offset + 1 : body.indexOf(newline, offset) + 1 || body.length;
  scan.offset = scan.lineStart + linePrefixBytes;
  scan.state = startState;
}

/** Decodes a character of several bytes. An invalid byte becomes U+FFFD. */
function runeAt(body: Buffer, offset: number): { readonly rune: number; readonly width: number } {
  const invalidRune = { rune: 0xfffd, width: 1 };
  const leadByte = body[offset] ?? 0;
  if (leadByte < 0xc2 || leadByte > 0xf4) return invalidRune;
  const width = leadByte < 0xe0 ? 2 : leadByte < 0xf0 ? 3 : 4;
  let rune = leadByte & (0x7f >> width);
  for (let index = 1; index < width; index++) {
    const byte = body[offset + index] ?? 0;
    if ((byte & 0xc0) !== 0x80) return invalidRune;
    rune = (rune << 6) | (byte & 0x3f);
  }
  const isShortest = rune >= (width === 4 ? 0x10000 : width === 3 ? 0x800 : 0x80);
  return isShortest && rune <= 0x10ffff ? { rune, width } : invalidRune;
}
