// Compiles an OCI seccomp profile to a classic BPF program.

import {
  type ArgumentRule,
  InvalidBundleError,
  type SeccompProfile,
  type SyscallRule,
  UnsupportedFeatureError,
} from './spec.js';
import type { SyscallTable } from './syscalls.js';

/** An instruction of classic BPF (`linux/filter.h`): code, jumps if true and if false, operand. */
type Instruction = readonly [code: number, ifTrue: number, ifFalse: number, operand: number];

const opcodes = {
  load: 0x20,
  and: 0x54,
  jump: 0x05,
  equal: 0x15,
  greater: 0x25,
  atLeast: 0x35,
  return: 0x06,
};
/** Offsets in the kernel's `struct seccomp_data`. */
const offsets = { number: 0, architecture: 4, arguments: 16 };
const instructionsMax = 4_096;
/** Calls of the x32 interface have this bit. Few kernels offer it. */
const x32Bit = 0x40000000;
const errnoNotPermitted = 1;
const errnoNoSuchCall = 38;

/** SECCOMP_RET_* of the kernel's `linux/seccomp.h`. */
const actionResults: Readonly<Record<string, number>> = {
  SCMP_ACT_KILL: 0,
  SCMP_ACT_KILL_THREAD: 0,
  SCMP_ACT_KILL_PROCESS: 0x80000000,
  SCMP_ACT_TRAP: 0x00030000,
  SCMP_ACT_ERRNO: 0x00050000,
  SCMP_ACT_TRACE: 0x7ff00000,
  SCMP_ACT_LOG: 0x7ffc0000,
  SCMP_ACT_ALLOW: 0x7fff0000,
};

function resultOf(action: string, errno = errnoNotPermitted): number {
  const result = actionResults[action];
  if (result === undefined) throw new UnsupportedFeatureError(`the seccomp action ${action}`);
  return action === 'SCMP_ACT_ERRNO' || action === 'SCMP_ACT_TRACE' ? result + (errno & 0xffff) : result;
}

const emitReturn = (result: number): Instruction[] => [[opcodes.return, 0, 0, result]];

/**
 * Emits the comparison of a 64-bit argument, which BPF loads as two 32-bit halves. On a match, execution
 * continues after the returned instructions. On a mismatch, it also jumps over the next `skipCount`
 * instructions.
 */
function emitComparison({ index, op, value, valueTwo = 0 }: ArgumentRule, skipCount: number): Instruction[] {
  const [lowOffset, highOffset] = [offsets.arguments + 8 * index, offsets.arguments + 8 * index + 4];
  const splitHalves = (value64: number) =>
    [Math.floor(value64 / 2 ** 32) >>> 0, (value64 % 2 ** 32) >>> 0] as const;
  const [valueHigh, valueLow] = splitHalves(value);
  const [valueTwoHigh, valueTwoLow] = splitHalves(valueTwo);
  switch (op) {
    case 'SCMP_CMP_EQ':
      return [
        ...([
          [opcodes.load, 0, 0, highOffset],
          [opcodes.equal, 0, skipCount + 2, valueHigh],
        ] as const),
        ...([
          [opcodes.load, 0, 0, lowOffset],
          [opcodes.equal, 0, skipCount, valueLow],
        ] as const),
      ];
    case 'SCMP_CMP_NE':
      return [
        ...([
          [opcodes.load, 0, 0, highOffset],
          [opcodes.equal, 0, 2, valueHigh],
        ] as const),
        ...([
          [opcodes.load, 0, 0, lowOffset],
          [opcodes.equal, skipCount, 0, valueLow],
        ] as const),
      ];
    case 'SCMP_CMP_MASKED_EQ':
      return [
        ...([
          [opcodes.load, 0, 0, highOffset],
          [opcodes.and, 0, 0, valueHigh],
          [opcodes.equal, 0, skipCount + 3, valueTwoHigh],
        ] as const),
        ...([
          [opcodes.load, 0, 0, lowOffset],
          [opcodes.and, 0, 0, valueLow],
          [opcodes.equal, 0, skipCount, valueTwoLow],
        ] as const),
      ];
    case 'SCMP_CMP_GE':
    case 'SCMP_CMP_GT':
      return [
        ...([
          [opcodes.load, 0, 0, highOffset],
          [opcodes.greater, 3, 0, valueHigh],
          [opcodes.equal, 0, skipCount + 2, valueHigh],
        ] as const),
        ...([
          [opcodes.load, 0, 0, lowOffset],
          [op.endsWith('E') ? opcodes.atLeast : opcodes.greater, 0, skipCount, valueLow],
        ] as const),
      ];
    case 'SCMP_CMP_LT':
    case 'SCMP_CMP_LE':
      return [
        ...([
          [opcodes.load, 0, 0, highOffset],
          [opcodes.greater, skipCount + 3, 0, valueHigh],
          [opcodes.equal, 0, 2, valueHigh],
        ] as const),
        ...([
          [opcodes.load, 0, 0, lowOffset],
          [op.endsWith('E') ? opcodes.greater : opcodes.atLeast, skipCount, 0, valueLow],
        ] as const),
      ];
    default:
      throw new InvalidBundleError(`seccomp operator ${op} is not supported`);
  }
}

/** Emits instructions that return `result` if all arguments match, and fall through otherwise. */
function emitConditional(args: readonly ArgumentRule[], result: number): Instruction[] {
  let program = emitReturn(result);
  for (const argument of [...args].reverse())
    program = [...emitComparison(argument, program.length), ...program];
  return program;
}

/**
 * Splits a rule's conditions into alternatives. Conditions are normally ANDed, but as in runc they are ORed
 * if two of them test the same argument.
 */
function splitAlternatives(args: readonly ArgumentRule[]): (readonly ArgumentRule[])[] {
  const isRepeated = new Set(args.map(({ index }) => index)).size < args.length;
  return isRepeated ? args.map((argument) => [argument]) : [args];
}

/** Compiles the rules of one system call. Rules with conditions are checked first, in their order. */
function compileSyscall(rules: readonly SyscallRule[], defaultResult: number): Instruction[] {
  const unconditionalRule = rules.find(({ args = [] }) => args.length === 0);
  return [
    ...rules.flatMap(({ args = [], action, errnoRet }) =>
      args.length === 0
        ? []
        : splitAlternatives(args).flatMap((comparisons) =>
            emitConditional(comparisons, resultOf(action, errnoRet)),
          ),
    ),
    ...emitReturn(
      unconditionalRule === undefined
        ? defaultResult
        : resultOf(unconditionalRule.action, unconditionalRule.errnoRet),
    ),
  ];
}

interface SyscallRange {
  readonly firstNumber: number;
  readonly program: readonly Instruction[];
}

/**
 * Emits a binary search for the range that contains the system call's number. BPF's conditional jumps are
 * short, so an unconditional jump skips the left half.
 */
function emitBinarySearch(ranges: readonly SyscallRange[]): Instruction[] {
  const [first] = ranges;
  if (ranges.length <= 1) return [...(first?.program ?? [])];
  const middle = ranges.length >> 1;
  const [left, right] = [emitBinarySearch(ranges.slice(0, middle)), emitBinarySearch(ranges.slice(middle))];
  return [
    [opcodes.atLeast, 0, 1, ranges[middle]?.firstNumber ?? 0],
    [opcodes.jump, 0, 0, left.length],
    ...left,
    ...right,
  ];
}

function compileArchitecture({ syscalls }: SyscallTable, profile: SeccompProfile): Instruction[] {
  const rules = new Map<number, SyscallRule[]>();
  for (const rule of profile.syscalls ?? [])
    for (const name of rule.names) {
      // Names of other architectures and of later kernels are ignored, as with runc.
      const number = syscalls.get(name);
      if (number !== undefined) rules.set(number, [...(rules.get(number) ?? []), rule]);
    }
  const defaultResult = resultOf(profile.defaultAction, profile.defaultErrnoRet);
  const lastNumber = Math.max(...syscalls.values());
  const ranges: SyscallRange[] = [];
  const addRange = (firstNumber: number, program: readonly Instruction[]) => {
    if (String(ranges.at(-1)?.program) !== String(program)) ranges.push({ firstNumber, program });
  };
  for (let number = 0; number <= lastNumber; number += 1)
    addRange(number, compileSyscall(rules.get(number) ?? [], defaultResult));
  // Programs probe for newer calls. They fall back on ENOSYS, but treat EPERM as a failure.
  const deniesByDefault =
    profile.defaultAction !== 'SCMP_ACT_ALLOW' && profile.defaultAction !== 'SCMP_ACT_LOG';
  addRange(
    lastNumber + 1,
    emitReturn(deniesByDefault ? resultOf('SCMP_ACT_ERRNO', errnoNoSuchCall) : defaultResult),
  );
  addRange(x32Bit, emitReturn(resultOf('SCMP_ACT_ERRNO', errnoNoSuchCall)));
  return [[opcodes.load, 0, 0, offsets.number], ...emitBinarySearch(ranges)];
}

/**
 * Compiles a profile to the program that seccomp(2) takes. The filter covers the native architecture, which
 * is first in `tables`, and the other architectures that the profile lists. If the profile lists none, it
 * covers all of `tables`. Programs of other architectures get ENOSYS. Pure. Throws InvalidBundleError or
 * UnsupportedFeatureError.
 */
export function compileProfile(profile: SeccompProfile, tables: readonly SyscallTable[]): Uint8Array {
  const { architectures: profileArchitectures = [] } = profile;
  const coveredTables = tables.filter(
    ({ name }, index) =>
      index === 0 || profileArchitectures.length === 0 || profileArchitectures.includes(name),
  );
  const program: Instruction[] = [[opcodes.load, 0, 0, offsets.architecture]];
  for (const architecture of coveredTables) {
    const instructions = compileArchitecture(architecture, profile);
    program.push(
      [opcodes.equal, 1, 0, architecture.auditArch],
      [opcodes.jump, 0, 0, instructions.length],
      ...instructions,
    );
  }
  program.push(...emitReturn(resultOf('SCMP_ACT_ERRNO', errnoNoSuchCall)));
  if (program.length > instructionsMax)
    throw new InvalidBundleError(`the seccomp profile is too long: ${program.length} instructions of BPF`);
  const bytes = new DataView(new ArrayBuffer(8 * program.length));
  program.forEach(([operation, ifTrue, ifFalse, operand], index) => {
    bytes.setUint16(8 * index, operation, true);
    bytes.setUint8(8 * index + 2, ifTrue);
    bytes.setUint8(8 * index + 3, ifFalse);
    bytes.setUint32(8 * index + 4, operand, true);
  });
  return new Uint8Array(bytes.buffer);
}
