import type { Program } from '../system/contract.js';
import { Options, parseNumber } from '../system/options.js';
import { requireContainer, sleep } from '../system/task.js';

const secondMs = 1_000;

/** Imitates stress(1) by raising the simulated container's CPU and memory usage. */
export const stress: Program = async (task, args) => {
  // In the spec string of `Options`, `|` separates aliases, and `=` marks an option that takes a value.
  const options = new Options(args, 'c|cpu= m|vm= vm-bytes= vm-hang= vm-keep t|timeout=');
  const container = requireContainer(task);
  const workerCount = (name: string) => Math.max(0, options.number(name, 0));
  const [, amount, unit = 'B'] =
    /^(\d+)([BKMG])?$/.exec(options.text('vm-bytes')?.toUpperCase() ?? '256M') ?? [];
  const bytes = workerCount('m') * parseNumber(amount) * 2 ** (10 * 'BKMG'.indexOf(unit));
  const seconds = options.has('t')
    ? parseNumber(options.text('t')?.replace(/s$/, ''))
    : Number.POSITIVE_INFINITY;
  task.stdout(
    `stress: info: [1] dispatching hogs: ${workerCount('c')} cpu, 0 io, ${workerCount('m')} vm, 0 hdd\n`,
  );
  container.allocate(bytes);
  try {
    for (let second = 0; second < seconds; second += 1) {
      await sleep(task, secondMs);
      container.addCpuTime(workerCount('c') * secondMs);
    }
  } finally {
    // A negative amount frees the memory.
    container.allocate(-bytes);
  }
  return 0;
};
