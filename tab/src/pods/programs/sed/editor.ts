import { enforceLengthLimit, ProgramError, UnsupportedError } from '../../system/errors.js';
import { replaceMatches } from '../../system/regex.js';
import type { Address, Command, EndAddress, Pattern, Substitution } from './syntax.js';

export interface Line {
  readonly text: string;
  /** False for the last line of a file that does not end with a newline. */
  readonly hasNewline: boolean;
}

interface EditorOptions {
  readonly commands: readonly Command[];
  readonly lines: AsyncIterator<Line>;
  readonly write: (text: string) => void;
  /** The option `-n`, which turns off automatic printing. */
  readonly isQuiet: boolean;
}

/** How a command affects the rest of the script. `end` skips the rest, because the input has ended. */
type Outcome = 'proceed' | 'delete' | 'quit' | 'end';

/** Executes a parsed sed script on one stream of lines, for the simulated shell. */
export class Editor {
  readonly #options: EditorOptions;
  /** The line number at which each open range started. */
  readonly #openRanges = new Map<Command, number>();
  /** A range that starts at a line number opens only once. */
  readonly #startedRanges = new Set<Command>();
  readonly #appendQueue: string[] = [];
  #lookahead: IteratorResult<Line> | undefined;
  #patternSpace: Line = { text: '', hasNewline: true };
  #lineNumber = 0;
  #lastPattern: Pattern | undefined;
  /** The last output lacked its newline, which is added if more output follows. */
  #hasPendingNewline = false;

  constructor(options: EditorOptions) {
    this.#options = options;
  }

  /** Returns whether the script quit before the end of the input. */
  async run(): Promise<boolean> {
    for (let line = await this.#readLine(); line !== undefined; line = await this.#readLine()) {
      this.#patternSpace = line;
      const outcome = await this.#runCommands(this.#options.commands);
      if (outcome !== 'delete') this.#autoprint();
      if (outcome === 'quit') this.#finishLine();
      this.#flushAppended();
      if (outcome === 'quit') return true;
    }
    return false;
  }

  /**
   * Reads ahead only on demand, so that streamed lines, as from `kubectl get --watch`, appear immediately.
   */
  async #isLastLine(): Promise<boolean> {
    this.#lookahead ??= await this.#options.lines.next();
    return this.#lookahead.done === true;
  }

  async #readLine(): Promise<Line | undefined> {
    const next = this.#lookahead ?? (await this.#options.lines.next());
    if (next.done) return undefined;
    this.#lookahead = undefined;
    this.#lineNumber += 1;
    return next.value;
  }

  async #runCommands(commands: readonly Command[]): Promise<Outcome> {
    for (const command of commands) {
      if ((await this.#isLineSelected(command)) === command.isNegated) continue;
      const outcome = await this.#runCommand(command);
      if (outcome !== 'proceed') return outcome;
    }
    return 'proceed';
  }

  async #runCommand(command: Command): Promise<Outcome> {
    const { action } = command;
    switch (action.kind) {
      case 'block':
        return this.#runCommands(action.commands);
      case 'n':
      case 'N':
        return this.#loadNextLine(action.kind);
      case 'q':
        return 'quit';
      case 'd':
        return 'delete';
      case 'c':
        // A range is replaced as a whole, at its last line.
        if (!this.#openRanges.has(command)) this.#printText(action.text);
        return 'delete';
      case 's':
        this.#substitute(action);
        break;
      case 'p':
        this.#print(this.#patternSpace);
        break;
      case '=':
        this.#printText(String(this.#lineNumber));
        break;
      case 'i':
        this.#printText(action.text);
        break;
      case 'a':
        this.#appendQueue.push(action.text);
        break;
    }
    return 'proceed';
  }

  async #loadNextLine(kind: 'n' | 'N'): Promise<Outcome> {
    const line = (await this.#isLastLine()) ? undefined : await this.#readLine();
    if (line === undefined) return 'end';
    if (kind === 'n') this.#autoprint();
    this.#flushAppended();
    this.#patternSpace =
      kind === 'n' ? line : { ...line, text: enforceLengthLimit(`${this.#patternSpace.text}\n${line.text}`) };
    return 'proceed';
  }

  #substitute({ pattern, replacement, occurrence, isGlobal, printsResult }: Substitution): void {
    if (pattern === undefined && replacement.some((part) => typeof part === 'number' && part > 0)) {
      throw new UnsupportedError('a reference to a group of an empty regular expression');
    }
    let hasReplaced = false;
    const text = replaceMatches(
      this.#resolvePattern(pattern).regex,
      this.#patternSpace.text,
      (groups, index) => {
        const shouldReplace = isGlobal ? index + 1 >= occurrence : index + 1 === occurrence;
        if (!shouldReplace) return groups[0] ?? '';
        hasReplaced = true;
        return replacement.reduce<string>(
          (output, part) => enforceLengthLimit(output + (typeof part === 'string' ? part : groups[part])),
          '',
        );
      },
    );
    this.#patternSpace = { ...this.#patternSpace, text };
    if (hasReplaced && printsResult) this.#print(this.#patternSpace);
  }

  #resolvePattern(pattern: Pattern | undefined): Pattern {
    this.#lastPattern = pattern ?? this.#lastPattern;
    if (this.#lastPattern === undefined) throw new ProgramError('no previous regular expression');
    return this.#lastPattern;
  }

  async #isLineSelected(command: Command): Promise<boolean> {
    const { startAddress, endAddress } = command;
    if (startAddress === undefined) return true;
    if (endAddress === undefined) return this.#matches(startAddress);
    const startLine = this.#openRanges.get(command);
    if (startLine !== undefined) return this.#continueRange(command, endAddress, startLine);
    if (startAddress.kind === 'line') {
      // The range can also open on a later line, because `d` or `n` may have skipped its first line.
      if (this.#lineNumber < startAddress.number || this.#startedRanges.has(command)) return false;
      this.#startedRanges.add(command);
    } else if (!(await this.#matches(startAddress))) {
      return false;
    }
    this.#openRanges.set(command, this.#lineNumber);
    // A pattern ends a range on a later line, except in `0,/pattern/`.
    const startsAtZero = startAddress.kind === 'line' && startAddress.number === 0;
    if (endAddress.kind === 'match' && !startsAtZero) return true;
    const isInRange = await this.#continueRange(command, endAddress, this.#lineNumber);
    return isInRange || startAddress.kind !== 'line' || startAddress.number === this.#lineNumber;
  }

  /** Closes the range at its last line. Returns false if that line has already passed. */
  async #continueRange(command: Command, endAddress: EndAddress, startLine: number): Promise<boolean> {
    let isLast: boolean;
    if (endAddress.kind === 'offset') isLast = this.#lineNumber >= startLine + endAddress.count;
    else if (endAddress.kind === 'line') isLast = this.#lineNumber >= endAddress.number;
    else isLast = await this.#matches(endAddress);
    if (isLast) this.#openRanges.delete(command);
    return endAddress.kind !== 'line' || this.#lineNumber <= endAddress.number;
  }

  async #matches(address: Address): Promise<boolean> {
    switch (address.kind) {
      case 'line':
        return address.number === this.#lineNumber;
      case 'lastLine':
        return this.#isLastLine();
      case 'match':
        return this.#resolvePattern(address.pattern).regex.test(this.#patternSpace.text);
    }
  }

  #autoprint(): void {
    if (!this.#options.isQuiet) this.#print(this.#patternSpace);
  }

  #flushAppended(): void {
    for (const text of this.#appendQueue.splice(0)) this.#printText(text);
  }

  #printText(text: string): void {
    this.#print({ text, hasNewline: true });
  }

  #print({ text, hasNewline }: Line): void {
    this.#finishLine();
    this.#options.write(hasNewline ? `${text}\n` : text);
    this.#hasPendingNewline = !hasNewline;
  }

  #finishLine(): void {
    if (this.#hasPendingNewline) this.#options.write('\n');
    this.#hasPendingNewline = false;
  }
}
