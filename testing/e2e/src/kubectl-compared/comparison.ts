import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { goJson } from '@kubelab/api';
import { startBuiltInKubectl } from '../built-in-kubectl.js';
import { sleep, until } from '../run.js';
import { type Case, type Step, splitArguments } from './contract.js';
import { describedObjects } from './described-objects.js';
import { knownDifferences, maskObjects, maskOutput } from './masks.js';
import { runningObjects, staticObjects } from './objects.js';
import { ResettableCluster } from './resettable-cluster.js';

interface RunningCommand {
  readonly output: { stdout: string; stderr: string };
  readonly code: Promise<number>;
  stop(): unknown;
}

interface Outcome {
  /**
   * `refused` means that the built-in kubectl rejects the command as unsupported. `known` means that the
   * results differ on purpose.
   */
  readonly verdict: 'same' | 'refused' | 'known' | 'differs';
  readonly expected: string;
  readonly actual: string;
}

const commandMsMax = 60_000;
/**
 * A command that does not exit, such as a watch, counts as complete when its output is unchanged for this
 * long.
 */
const outputIdleMs = 700;

/**
 * Runs each case with the stock kubectl and with kubelab's built-in kubectl, and compares the output and the
 * changed objects. Cases must run one at a time.
 */
export class Comparison {
  readonly #kubectlPath: string;
  /** A cluster without controllers, so that only the commands change its objects. */
  #staticCluster: Promise<ResettableCluster> | undefined;
  #describeCluster: Promise<ResettableCluster> | undefined;
  #kubeletCluster: Promise<ResettableCluster> | undefined;

  constructor(kubectl: string) {
    this.#kubectlPath = kubectl;
  }

  async run({ name, steps }: Case): Promise<Outcome> {
    const needsKubelet = /^(logs|exec|attach|top)/.test(name);
    const fixture = await this.#ensureCluster(name, needsKubelet);
    // A step with the client `released` imitates `apply` of an earlier kubelab release. Its output and
    // managedFields differed from kubectl's, so they are not compared.
    const isUpgrade = steps.some(({ client }) => client === 'released');
    const runSteps = async (sequence: readonly Step[]) => {
      const outputs: string[] = [];
      for (const step of sequence) outputs.push(await this.#runStep(fixture, step));
      const changes = needsKubelet ? {} : await fixture.reset();
      for (const { metadata } of Object.values(changes).filter((object) => object !== null)) {
        metadata.managedFields?.sort((a, b) =>
          `${a.manager} ${a.subresource}`.localeCompare(`${b.manager} ${b.subresource}`),
        );
        if (isUpgrade) Object.assign(metadata, { managedFields: [], generation: 0 });
      }
      return `${isUpgrade ? '' : outputs.join('')}changes: ${maskObjects(goJson(changes, ' '))}`;
    };
    const actual = await runSteps(steps);
    if (/the built-in kubectl refuses .*\nexit: [12]\nchanges: \{\}$/.test(actual))
      return { verdict: 'refused', expected: '', actual };
    const expected = await runSteps(steps.map((step) => ({ ...step, client: 'kubectl' })));
    const isKnownDifference = knownDifferences.some((pattern) => pattern.test(name));
    return {
      verdict: actual === expected ? 'same' : isKnownDifference ? 'known' : 'differs',
      expected,
      actual,
    };
  }

  async close(): Promise<void> {
    for (const fixture of [this.#staticCluster, this.#describeCluster, this.#kubeletCluster])
      await (await fixture)?.cluster.stop();
  }

  #ensureCluster(name: string, needsKubelet: boolean): Promise<ResettableCluster> {
    if (/^describe \w+$/.test(name)) {
      this.#describeCluster ??= ResettableCluster.start(
        { controllers: false, scheduler: false },
        describedObjects,
      );
      return this.#describeCluster;
    }
    if (needsKubelet) {
      this.#kubeletCluster ??= startWithKubelet();
      return this.#kubeletCluster;
    }
    this.#staticCluster ??= ResettableCluster.start({ controllers: false, scheduler: false }, staticObjects);
    return this.#staticCluster;
  }

  async #runStep(fixture: ResettableCluster, { line, input = 'input\n', client }: Step): Promise<string> {
    if (client === 'released') return fixture.applyLikeOldRelease(input).then(() => '');
    const { server, directory } = fixture;
    const command =
      client === 'kubectl'
        ? this.#startStockKubectl(fixture, line, input)
        : startBuiltInKubectl(splitArguments(line), { server, directory, input });
    const mayStaySilent = /--watch-only |^debug --container.* --attach /.test(`${line} `);
    const isEndless = mayStaySilent || /^((get|events) .*--watch|debug .*--attach)( |$)/.test(line);
    const code = await (isEndless
      ? untilOutputSettles(command, mayStaySilent ? 3 * outputIdleMs : commandMsMax)
      : command.code);
    const { stdout, stderr } = command.output;
    command.stop();
    return `stdout:\n${maskOutput(line, stdout)}\nstderr:\n${maskOutput(line, stderr).trimEnd()}\nexit: ${code}\n`;
  }

  #startStockKubectl({ cluster, directory }: ResettableCluster, line: string, input: string): RunningCommand {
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
    const child = spawn(this.#kubectlPath, splitArguments(line), {
      cwd: directory,
      env,
      timeout: commandMsMax,
    });
    const output = { stdout: '', stderr: '' };
    for (const name of ['stdout', 'stderr'] as const)
      child[name].setEncoding('utf8').on('data', (text: string) => {
        output[name] += text;
      });
    // Ignore EPIPE, because most commands exit without reading stdin.
    child.stdin.on('error', () => undefined).end(input);
    return { output, code: once(child, 'close').then(([code]) => code ?? -1), stop: () => child.kill() };
  }
}

/** Returns the exit code, or 'runs' if the command is still running when its output stops changing. */
async function untilOutputSettles(
  { output, code }: RunningCommand,
  waitMsMax: number,
): Promise<number | 'runs'> {
  for (let waitedMs = 0; waitedMs < waitMsMax; waitedMs += outputIdleMs) {
    const previousStdout = output.stdout;
    const exitCode = await Promise.race([code, sleep(outputIdleMs)]);
    if (typeof exitCode === 'number') return exitCode;
    if (previousStdout !== '' && previousStdout === output.stdout) break;
  }
  return 'runs';
}

async function startWithKubelet(): Promise<ResettableCluster> {
  const fixture = await ResettableCluster.start({ nodes: 1 }, runningObjects);
  for (const line of [
    'wait pod/web --for=jsonpath=.status.phase=Succeeded',
    'wait pod/db --for=condition=Ready',
    'top pod db',
    'top node node-1',
  ])
    await until(line, async () => (await startBuiltInKubectl(splitArguments(line), fixture).code) === 0, {
      timeoutMs: 120_000,
      everyMs: 500,
    });
  return fixture;
}
