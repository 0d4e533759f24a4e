// Tests the compiler from seccomp profiles to classic BPF.

import assert from 'node:assert/strict';
import { architectures, compileProfile, type SyscallTable } from '@kubelab/launcher';
import t from 'tap';
import { buildDefaultProfile, parseProfile } from '../../src/runtime/namespace/seccomp.js';

const syscallTables = architectures.amd64;
const [x64, x86] = syscallTables as [SyscallTable, SyscallTable];
// SECCOMP_RET_ALLOW and SECCOMP_RET_ERRNO. `errno + 1` is EPERM, and `errno + 38` is ENOSYS.
const [allowAction, errnoAction] = [0x7fff0000, 0x00050000];

/** Interprets a BPF filter for a system call, given by name or number, and returns the seccomp action. */
function runFilter(
  program: Uint8Array,
  name: string,
  args: readonly bigint[] = [],
  table: SyscallTable = x64,
): number {
  const syscallNumber = table.syscalls.get(name) ?? Number(name);
  const seccompData = new DataView(new ArrayBuffer(64));
  seccompData.setUint32(0, syscallNumber, true);
  seccompData.setUint32(4, table.auditArch, true);
  for (const [index, value] of args.entries()) seccompData.setBigUint64(16 + 8 * index, value, true);
  const instructions = new DataView(program.buffer);
  let accumulator = 0;
  for (let pc = 0; ; pc += 1) {
    const operand = instructions.getUint32(8 * pc + 4, true);
    const jump = (isTaken: boolean) => {
      pc += instructions.getUint8(8 * pc + (isTaken ? 2 : 3));
    };
    // The opcodes below are, in order: LD, AND, JA, JEQ, JGT, JGE and RET.
    const opcode = instructions.getUint16(8 * pc, true);
    if (opcode === 0x20) accumulator = seccompData.getUint32(operand, true);
    else if (opcode === 0x54) accumulator = (accumulator & operand) >>> 0;
    else if (opcode === 0x05) pc += operand;
    else if (opcode === 0x15) jump(accumulator === operand);
    else if (opcode === 0x25) jump(accumulator > operand);
    else if (opcode === 0x35) jump(accumulator >= operand);
    else if (opcode === 0x06) return operand;
    else assert.fail(`instruction ${pc}: ${opcode}`);
  }
}

t.test('RuntimeDefault refuses calls that escape namespaces, unless a capability allows them', async () => {
  const defaultFilter = compileProfile(buildDefaultProfile('amd64', []), syscallTables);
  const adminFilter = compileProfile(buildDefaultProfile('amd64', ['CAP_SYS_ADMIN']), syscallTables);
  for (const name of ['read', 'openat', 'execve', 'futex_waitv', 'seccomp', 'ptrace'])
    assert.equal(runFilter(defaultFilter, name), allowAction, name);
  for (const name of ['mount', 'unshare', 'keyctl', 'bpf', 'chroot', 'io_uring_setup'])
    assert.equal(runFilter(defaultFilter, name), errnoAction + 1, name);
  for (const name of ['mount', 'unshare', 'bpf', 'clone3'])
    assert.equal(runFilter(adminFilter, name), allowAction, name);
  assert.equal(runFilter(adminFilter, 'keyctl'), errnoAction + 1);
  assert.equal(runFilter(defaultFilter, 'clone3'), errnoAction + 38);
  // In the clone flags, 0x11 is SIGCHLD, and 0x10000000 is CLONE_NEWUSER.
  assert.equal(runFilter(defaultFilter, 'clone', [0x11n]), allowAction);
  assert.equal(runFilter(defaultFilter, 'clone', [0x10000011n]), errnoAction + 1, 'a user namespace');
  // Address family 2 is AF_INET. AF_ALG (38) and AF_VSOCK (40) are blocked, but the adjacent numbers are not.
  assert.equal(runFilter(defaultFilter, 'socket', [2n]), allowAction);
  for (const family of [38n, 40n])
    assert.equal(runFilter(defaultFilter, 'socket', [family]), errnoAction + 1);
  for (const family of [39n, 41n]) assert.equal(runFilter(defaultFilter, 'socket', [family]), allowAction);
  assert.equal(runFilter(defaultFilter, '452'), allowAction, 'fchmodat2');
  // 0xffffffff only queries the personality. 0x400000 sets READ_IMPLIES_EXEC.
  assert.equal(runFilter(defaultFilter, 'personality', [0xffffffffn]), allowAction);
  assert.equal(runFilter(defaultFilter, 'personality', [0x400000n]), errnoAction + 38);
  assert.equal(runFilter(defaultFilter, '9999'), errnoAction + 38, 'a call of a later kernel');
  assert.equal(
    runFilter(defaultFilter, String(0x40000000 + 165)),
    errnoAction + 38,
    'mount through the x32 interface',
  );
  assert.equal(runFilter(defaultFilter, 'mount', [], x86), errnoAction + 1);
  assert.equal(runFilter(defaultFilter, 'read', [], x86), allowAction);
  assert.equal(
    runFilter(defaultFilter, 'read', [], { ...x64, auditArch: 1 }),
    errnoAction + 38,
    'another architecture',
  );
});

t.test('each operator compares all 64 bits of an argument', async () => {
  const largeValue = 2n ** 33n + 5n;
  const predicates: Readonly<Record<string, (value: bigint) => boolean>> = {
    SCMP_CMP_EQ: (value) => value === largeValue,
    SCMP_CMP_NE: (value) => value !== largeValue,
    SCMP_CMP_LT: (value) => value < largeValue,
    SCMP_CMP_LE: (value) => value <= largeValue,
    SCMP_CMP_GT: (value) => value > largeValue,
    SCMP_CMP_GE: (value) => value >= largeValue,
    SCMP_CMP_MASKED_EQ: (value) => (value & largeValue) === 4n,
  };
  for (const [op, predicate] of Object.entries(predicates)) {
    const conditionUnderTest = { index: 1, op, value: Number(largeValue), valueTwo: 4 };
    const args = [{ index: 0, op: 'SCMP_CMP_EQ', value: 7 }, conditionUnderTest];
    const syscalls = [{ names: ['read', 'of_a_later_kernel'], action: 'SCMP_ACT_ALLOW', args }];
    // A call that matches no rule gets the action 0x80000000, SECCOMP_RET_KILL_PROCESS.
    const program = compileProfile({ defaultAction: 'SCMP_ACT_KILL_PROCESS', syscalls }, syscallTables);
    for (const value of [
      0n,
      4n,
      5n,
      6n,
      2n ** 32n,
      largeValue - 1n,
      largeValue,
      largeValue + 1n,
      2n ** 34n,
      2n ** 34n + 5n,
    ]) {
      assert.equal(
        runFilter(program, 'read', [7n, value]),
        predicate(value) ? allowAction : 0x80000000,
        `${value} ${op}`,
      );
      assert.equal(runFilter(program, 'read', [8n, value]), 0x80000000);
    }
  }
});

t.test('an invalid profile is refused with its name and the reason', async () => {
  for (const [text, expectedError] of [
    ['{', /"a.json": .*JSON/],
    ['{}', /no defaultAction/],
    ['{"defaultAction":"SCMP_ACT_ALLOW","syscalls":[{"name":"read"}]}', /needs names and an action/],
    ['{"defaultAction":"SCMP_ACT_ALLOW","syscalls":[null]}', /needs names and an action/],
  ] as const)
    assert.throws(() => parseProfile('a.json', Buffer.from(text)), expectedError);
  const notifyProfile = parseProfile(
    'a.json',
    Buffer.from('\uFEFF{"defaultAction":"SCMP_ACT_NOTIFY"}', 'utf16le'),
  );
  assert.throws(() => compileProfile(notifyProfile, syscallTables), {
    name: 'UnsupportedFeatureError',
    message: /SCMP_ACT_NOTIFY/,
  });
});

t.test('a profile may have null for absent fields, as Go writes it', async () => {
  const rule = '{"names":["read"],"action":"SCMP_ACT_ERRNO","errnoRet":null,"args":null}';
  const text = `{"defaultAction":"SCMP_ACT_ALLOW","architectures":null,"syscalls":[${rule}]}`;
  assert.equal(
    runFilter(compileProfile(parseProfile('a.json', Buffer.from(text)), syscallTables), 'read'),
    errnoAction + 1,
  );
});
