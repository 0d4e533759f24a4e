import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import { type Architecture, launcherExecutable, machineCode } from '../src/executable.js';
import { Plan } from '../src/plan.js';
import { fork, pipe } from '../src/syscall-helpers.js';

const isInstalled = (program: string) => spawnSync(program, ['--version']).status === 0;
const targets = [
  { architecture: 'amd64', gnuArch: 'x86_64', nodeArch: 'x64' },
  { architecture: 'arm64', gnuArch: 'aarch64', nodeArch: 'arm64' },
] as const;

/**
 * Builds a plan (the launcher's program) that uses every arithmetic operation and branch condition. It prints
 * "y" or "-" for each branch, and finally fails with an errno for which the launcher has no message.
 */
function samplePlan(architecture: Architecture): Uint8Array {
  const plan = new Plan(architecture);
  const printNumber = (number: Parameters<Plan['writeNumber']>[1]) => {
    plan.writeNumber(1, number);
    plan.print(1, ' ');
  };
  printNumber(plan.variable(0));
  printNumber(plan.compute('multiply', -2048, -2048));
  printNumber(plan.compute('divide', 2 ** 40 + 5, 2 ** 30));
  printNumber(plan.compute('and', 0xff, -16));
  for (const value of [-1, 0, 2 ** 32])
    for (const condition of ['failed', 'succeeded', 'zero', 'nonzero', 'positive'] as const)
      plan.when(
        plan.variable(value),
        condition,
        () => plan.print(1, 'y'),
        () => plan.print(1, '-'),
      );
  // mmap takes all six arguments.
  plan.whenEqual(plan.tryCall('mmap', 0x20000000, 4096, 3, 0x32, -1, 0), 0x20000000, () =>
    plan.print(1, ' mapped '),
  );
  const { reader, writer } = pipe(plan);
  fork(plan, () => {
    plan.print(writer, 'é');
    plan.exit(0);
  });
  const buffer = plan.allocateWords(0);
  plan.tryCall('write', 1, buffer, plan.tryCall('read', reader, buffer, 8));
  plan.call('close nothing', 'close', 999);
  return plan.encode();
}

for (const { architecture, gnuArch, nodeArch } of targets) {
  t.test(`the machine code for ${architecture} matches its assembler source`, async (t) => {
    const [assembler, objcopy] = [`${gnuArch}-linux-gnu-as`, `${gnuArch}-linux-gnu-objcopy`];
    if (!isInstalled(assembler)) return void t.pass(t.name, { skip: `needs ${assembler} (from binutils)` });
    const folder = t.testdir();
    const source = fileURLToPath(new URL(`../../assembler/${architecture}.s`, import.meta.url));
    execFileSync(assembler, ['-o', `${folder}/object`, source]);
    execFileSync(objcopy, ['-O', 'binary', '-j', '.text', `${folder}/object`, `${folder}/code`]);
    t.equal(machineCode[architecture], readFileSync(`${folder}/code`, 'hex'));
  });

  t.test(`the launcher for ${architecture} runs a plan`, async (t) => {
    const emulator = process.arch === nodeArch ? [] : [`qemu-${gnuArch}-static`];
    if (process.platform !== 'linux' || !emulator.every(isInstalled))
      return void t.pass(t.name, { skip: `needs ${['Linux', ...emulator].join(' and ')}` });
    const folder = t.testdir();
    writeFileSync(`${folder}/launcher`, launcherExecutable(architecture), { mode: 0o755 });
    writeFileSync(`${folder}/plan`, samplePlan(architecture));
    const runLauncher = (plan: string) => {
      const [program = '', ...args] = [...emulator, `${folder}/launcher`, `${folder}/${plan}`];
      const { status, stdout, stderr } = spawnSync(program, args, { encoding: 'utf8' });
      return [status, stdout, stderr];
    };
    // The launcher exits with 128 after a failed system call, and with 127 if the plan file is missing.
    t.strictSame(runLauncher('plan'), [
      128,
      '0 4194304 1024 240 y--y--yy---y-yy mapped é',
      'close nothing: errno 9\n',
    ]);
    t.strictSame(runLauncher('missing'), [127, '', '']);
  });
}

t.test('a string with a zero byte is refused, and the error does not quote it', async (t) => {
  t.throws(() => new Plan('amd64').allocateWords('secret\0'), {
    name: 'InvalidBundleError',
    message: /^(?!.*secret)/,
  });
});
