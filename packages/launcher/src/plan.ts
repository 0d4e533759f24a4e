import type { Architecture } from './executable.js';
import { errnoMessages } from './linux.js';
import { InvalidBundleError } from './spec.js';
import { architectures } from './syscalls.js';

/** The launcher maps a plan at this address. */
const baseAddress = 0x10000000;
/** An encoded step is eleven 32-bit fields: the operation, seven addresses and three next steps. */
const stepBytes = 44;
/** The codes of arithmetic steps. They are negative, because other codes are system call numbers. */
const operations = { add: -1, multiply: -2, divide: -3, and: -4 };

/** Eight bytes of the plan's memory, whose value is known only when the plan runs. */
export interface Variable {
  readonly address: number;
}

/** An operand of a step. A string is passed as a pointer to a NUL-terminated copy. */
export type Value = number | string | Variable;

/** The sign of a value. System calls return the negated errno when they fail. */
export type Condition = 'failed' | 'succeeded' | 'zero' | 'nonzero' | 'positive';
const signsByCondition: Readonly<
  Record<Condition, readonly [negative: boolean, zero: boolean, positive: boolean]>
> = {
  failed: [true, false, false],
  succeeded: [false, true, true],
  zero: [false, true, false],
  nonzero: [true, false, true],
  positive: [false, false, true],
};

interface Label {
  stepIndex: number;
}

interface Step {
  readonly operation: number;
  /** The addresses of six operands and of the result. */
  readonly addresses: readonly number[];
  /**
   * The next step after a negative, zero or positive result. If empty, execution continues with the following
   * step.
   */
  readonly next: readonly Label[];
}

/**
 * Builds a list of system calls for the launcher, a tiny executable that runs them later (../README.md). The
 * methods only append steps, so a callback runs once, while the plan is built. For example, this plan prints
 * its own pid:
 *
 *     plan.writeNumber(1, plan.tryCall('getpid'));
 *     plan.exit(0);
 */
export class Plan {
  readonly architecture: Architecture;
  /** The file descriptor to which error messages are written. Initially stderr. */
  readonly errorOutput: Variable;
  /**
   * The exit code after a failure. Initially 128, which containerd reports for a container that did not
   * start.
   */
  readonly failureCode: Variable;
  readonly #data: Uint8Array[] = [];
  /** The first eight bytes hold the address of the first step. */
  #dataBytes = 8;
  readonly #constantAddresses = new Map<number | string, number>();
  readonly #steps: Step[] = [];
  readonly #errno: Variable;
  readonly #errnoHandler: Label = { stepIndex: 0 };

  constructor(architecture: Architecture) {
    this.architecture = architecture;
    this.errorOutput = this.variable(2);
    this.failureCode = this.variable(128);
    this.#errno = this.variable();
  }

  /** Adds memory with this content, and returns its address. */
  allocate(content: Uint8Array): number {
    const address = baseAddress + this.#dataBytes;
    const padded = new Uint8Array(Math.ceil(content.length / 8) * 8);
    padded.set(content);
    this.#data.push(padded);
    this.#dataBytes += padded.length;
    return address;
  }

  /** Adds a structure of 64-bit fields, and returns its address. */
  allocateWords(...fields: readonly (number | string)[]): number {
    const values = fields.map((field) => (typeof field === 'string' ? this.#allocateString(field) : field));
    return this.allocate(new Uint8Array(BigInt64Array.from(values, BigInt).buffer));
  }

  variable(initial: number | string = 0): Variable {
    return { address: this.allocateWords(initial) };
  }

  /** Makes a system call, and continues even if it fails. */
  tryCall(name: string, ...args: readonly Value[]): Variable {
    const number = architectures[this.architecture][0].syscalls.get(name);
    if (number === undefined) throw new Error(`${this.architecture} has no system call ${name}`);
    return this.#appendStep(number, args, this.variable());
  }

  /** Makes a system call. If it fails, the process prints `errorContext` and the reason, and exits. */
  call(errorContext: string, name: string, ...args: readonly Value[]): Variable {
    return this.check(errorContext, this.tryCall(name, ...args));
  }

  /** Like call(), for the result of an earlier tryCall(). */
  check(errorContext: string, result: Variable): Variable {
    this.when(result, 'failed', () => {
      this.set(this.#errno, result);
      this.print(this.errorOutput, `${errorContext}: `);
      this.#goTo(this.#errnoHandler);
    });
    return result;
  }

  /** Prints the message and exits. */
  fail(message: string): void {
    this.print(this.errorOutput, `${message}\n`);
    this.exit(this.failureCode);
  }

  exit(code: Value): void {
    this.tryCall('exit_group', code);
  }

  /** Appends an arithmetic step, and returns its result. Division is unsigned. */
  compute(operation: keyof typeof operations, left: Value, right: Value): Variable {
    return this.#appendStep(operations[operation], [left, right], this.variable());
  }

  set(variable: Variable, value: Value): void {
    this.#appendStep(operations.add, [value, 0], variable);
  }

  when(value: Variable, condition: Condition, then: () => void, otherwise?: () => void): void {
    const [thenLabel, elseLabel, endLabel] = [{ stepIndex: 0 }, { stepIndex: 0 }, { stepIndex: 0 }];
    const next = signsByCondition[condition].map((holds) => (holds ? thenLabel : elseLabel));
    this.#appendStep(operations.add, [value, 0], value, next);
    thenLabel.stepIndex = this.#steps.length;
    then();
    if (otherwise !== undefined) this.#goTo(endLabel);
    elseLabel.stepIndex = this.#steps.length;
    otherwise?.();
    endLabel.stepIndex = this.#steps.length;
  }

  whenEqual(left: Variable, right: number | Variable, then: () => void, otherwise?: () => void): void {
    const negated = typeof right === 'number' ? -right : this.compute('multiply', right, -1);
    this.when(this.compute('add', left, negated), 'zero', then, otherwise);
  }

  /** Runs the steps of `body` once. `leave` skips the rest of them. */
  block(body: (leave: () => void) => void): void {
    const endLabel = { stepIndex: 0 };
    body(() => this.#goTo(endLabel));
    endLabel.stepIndex = this.#steps.length;
  }

  /** Repeats the steps of `body` until they reach `leave`. */
  loop(body: (leave: () => void) => void): void {
    const startLabel = { stepIndex: this.#steps.length };
    this.block((leave) => {
      body(leave);
      this.#goTo(startLabel);
    });
  }

  print(descriptor: Value, text: string): Variable {
    return this.tryCall('write', descriptor, text, Buffer.byteLength(text));
  }

  /** Writes a number of at most seven digits, such as a pid. */
  writeNumber(descriptor: Value, number: Variable): Variable {
    const { text, length } = this.formatDecimal(number);
    return this.tryCall('write', descriptor, text, length);
  }

  /** Formats a number of at most seven digits. `text` is an address. */
  formatDecimal(number: Variable): { readonly text: number; readonly length: Variable } {
    const [remainder, digits, length] = [this.variable(), this.variable(), this.variable()];
    this.set(remainder, number);
    this.set(digits, 0);
    this.set(length, 0);
    this.loop((leave) => {
      const quotient = this.compute('divide', remainder, 10);
      const digit = this.compute('add', remainder, this.compute('multiply', quotient, -10));
      // Shifts in the ASCII digit (48 is '0'). Memory is little endian, so the last digit added is printed
      // first.
      this.set(
        digits,
        this.compute('add', this.compute('multiply', digits, 256), this.compute('add', digit, 48)),
      );
      this.set(length, this.compute('add', length, 1));
      this.set(remainder, quotient);
      this.when(remainder, 'zero', leave);
    });
    return { text: digits.address, length };
  }

  /** Returns the file for the launcher. No step may be added afterwards. */
  encode(): Uint8Array {
    // This step runs only if the plan neither exits nor calls execve. The errno handler follows it.
    this.fail('the plan has no end');
    this.#errnoHandler.stepIndex = this.#steps.length;
    for (const [number, text] of errnoMessages) this.whenEqual(this.#errno, -number, () => this.fail(text));
    this.print(this.errorOutput, 'errno ');
    this.writeNumber(this.errorOutput, this.compute('multiply', this.#errno, -1));
    this.fail('');
    const addressOf = (step: number) => baseAddress + this.#dataBytes + step * stepBytes;
    const steps = this.#steps.flatMap(({ operation, addresses, next }, index) => [
      operation,
      ...addresses,
      ...[0, 1, 2].map((sign) => addressOf(next[sign]?.stepIndex ?? index + 1)),
    ]);
    const bytesOf = (numbers: readonly number[]) => new Uint8Array(Int32Array.from(numbers).buffer);
    return Buffer.concat([bytesOf([addressOf(0), 0]), ...this.#data, bytesOf(steps)]);
  }

  #goTo(label: Label): void {
    // The launcher has no jump, so this step adds 0 and branches to the label for every sign.
    this.#appendStep(operations.add, [this.#errno, 0], this.#errno, [label, label, label]);
  }

  #appendStep(
    operation: number,
    args: readonly Value[],
    result: Variable,
    next: readonly Label[] = [],
  ): Variable {
    const operands = [0, 1, 2, 3, 4, 5].map((index) => this.#addressOf(args[index] ?? 0));
    this.#steps.push({ operation, addresses: [...operands, result.address], next });
    return result;
  }

  #addressOf(value: Value): number {
    if (typeof value === 'object') return value.address;
    const address = this.#constantAddresses.get(value) ?? this.allocateWords(value);
    this.#constantAddresses.set(value, address);
    return address;
  }

  #allocateString(text: string): number {
    // The text is not shown, because it may be a secret.
    if (text.includes('\0'))
      throw new InvalidBundleError('an argument, a variable or a path contains a zero byte');
    return this.allocate(Buffer.from(`${text}\0`));
  }
}
