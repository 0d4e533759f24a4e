import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { goJson } from '@kubelab/api';
import { startBuiltIn } from '../built-in-kubectl.js';
import { sleep, until } from '../run.js';
import { Bench } from './bench.js';
import { type Case, type Step, wordsOf } from './contract.js';
import { describedObjects } from './described-objects.js';
import { knownDifferences, maskedObjects, maskedOutput } from './masks.js';
import { runningObjects, stillObjects } from './objects.js';

interface Command {
  readonly output: { stdout: string; stderr: string };
  readonly code: Promise<number>;
  stop(): unknown;
}

interface Outcome {
  readonly verdict: 'same' | 'refused' | 'known' | 'differs';
  readonly expected: string;
  readonly actual: string;
}

const commandMsMax = 60_000;
/** A watch has printed its first objects when its output is unchanged for this time. */
const quietMs = 700;

/** Runs cases, one at a time, with kubectl and with the built-in one. */
export class Comparison {
  readonly #kubectl: string;
  #still: Promise<Bench> | undefined;
  #described: Promise<Bench> | undefined;
  #running: Promise<Bench> | undefined;

  constructor(kubectl: string) {
    this.#kubectl = kubectl;
  }

  async run({ name, steps }: Case): Promise<Outcome> {
    const needsKubelet = /^(logs|exec|attach|top)/.test(name);
    const bench = await this.#bench(name, needsKubelet);
    // In earlier releases, apply had different output and field managers.
    const isUpgrade = steps.some(({ by }) => by === 'released');
    const side = async (taken: readonly Step[]) => {
      const outputs: string[] = [];
      for (const step of taken) outputs.push(await this.#take(bench, step));
      const changes = needsKubelet ? {} : await bench.undo();
      for (const { metadata } of Object.values(changes).filter((object) => object !== null)) {
        metadata.managedFields?.sort((a, b) =>
          `${a.manager} ${a.subresource}`.localeCompare(`${b.manager} ${b.subresource}`),
        );
        if (isUpgrade) Object.assign(metadata, { managedFields: [], generation: 0 });
      }
      return `${isUpgrade ? '' : outputs.join('')}changes: ${maskedObjects(goJson(changes, ' '))}`;
    };
    const actual = await side(steps);
    if (/the built-in kubectl refuses .*\nexit: [12]\nchanges: \{\}$/.test(actual))
      return { verdict: 'refused', expected: '', actual };
    const expected = await side(steps.map((step) => ({ ...step, by: 'kubectl' })));
    const isKnown = knownDifferences.some((pattern) => pattern.test(name));
    return { verdict: actual === expected ? 'same' : isKnown ? 'known' : 'differs', expected, actual };
  }

  async close(): Promise<void> {
    for (const bench of [this.#still, this.#described, this.#running]) await (await bench)?.cluster.stop();
  }

  #bench(name: string, needsKubelet: boolean): Promise<Bench> {
    if (/^describe \w+$/.test(name)) {
      this.#described ??= Bench.start({ controllers: false, scheduler: false }, describedObjects);
      return this.#described;
    }
    if (needsKubelet) {
      this.#running ??= startRunning();
      return this.#running;
    }
    this.#still ??= Bench.start({ controllers: false, scheduler: false }, stillObjects);
    return this.#still;
  }

  async #take(bench: Bench, { line, input = 'input\n', by }: Step): Promise<string> {
    if (by === 'released') return bench.applyAsReleased(input).then(() => '');
    const { server, directory } = bench;
    const command =
      by === 'kubectl'
        ? this.#start(bench, line, input)
        : startBuiltIn(wordsOf(line), { server, directory, input });
    const mayStaySilent = /--watch-only |^debug --container.* --attach /.test(`${line} `);
    const isEndless = mayStaySilent || /^((get|events) .*--watch|debug .*--attach)( |$)/.test(line);
    const code = await (isEndless
      ? watched(command, mayStaySilent ? 3 * quietMs : commandMsMax)
      : command.code);
    const { stdout, stderr } = command.output;
    command.stop();
    return `stdout:\n${maskedOutput(line, stdout)}\nstderr:\n${maskedOutput(line, stderr).trimEnd()}\nexit: ${code}\n`;
  }

  #start({ cluster, directory }: Bench, line: string, input: string): Command {
    const env = {
      PATH: process.env.PATH,
      HOME: directory,
      TMPDIR: directory,
      TZ: 'UTC',
      KUBECONFIG: cluster.kubeconfig.path,
      KUBE_EDITOR: 'sed -i s/old/new/g',
      // A short run needs less CPU time without the garbage collector.
      GOGC: 'off',
    };
    const child = spawn(this.#kubectl, wordsOf(line), { cwd: directory, env, timeout: commandMsMax });
    const output = { stdout: '', stderr: '' };
    for (const name of ['stdout', 'stderr'] as const)
      child[name].setEncoding('utf8').on('data', (text: string) => {
        output[name] += text;
      });
    // Most commands end without reading their input.
    child.stdin.on('error', () => undefined).end(input);
    return { output, code: once(child, 'close').then(([code]) => code ?? -1), stop: () => child.kill() };
  }
}

async function watched({ output, code }: Command, waitMsMax: number): Promise<number | 'runs'> {
  for (let waitedMs = 0; waitedMs < waitMsMax; waitedMs += quietMs) {
    const before = output.stdout;
    const ended = await Promise.race([code, sleep(quietMs)]);
    if (typeof ended === 'number') return ended;
    if (before !== '' && before === output.stdout) break;
  }
  return 'runs';
}

async function startRunning(): Promise<Bench> {
  const bench = await Bench.start({ nodes: 1 }, runningObjects);
  for (const line of [
    'wait pod/web --for=jsonpath=.status.phase=Succeeded',
    'wait pod/db --for=condition=Ready',
    'top pod db',
    'top node node-1',
  ])
    await until(line, async () => (await startBuiltIn(wordsOf(line), bench).code) === 0, {
      timeoutMs: 120_000,
      everyMs: 500,
    });
  return bench;
}
