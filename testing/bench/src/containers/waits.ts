import { setTimeout as sleep } from 'node:timers/promises';
import { median } from '../median.js';
import { type BenchProject, measureSeconds } from './project.js';

const everydayCommands = [
  'kubectl get nodes',
  'status',
  'which leader',
  'incidents',
  'why service/kubernetes',
];
const repetitions = 5;
/** The wait before commands are timed, because components stay busy for a while after they become ready. */
const settleMs = 10_000;

/** Times what a user of Compose waits for: the image build, the start, and commands of `./kubelab`. */
export async function measureComposeWaits(project: BenchProject): Promise<[title: string, value: number][]> {
  const timeCommandMs = (command: string) =>
    1_000 * measureSeconds(() => project.run('./kubelab', ...command.split(' ')));
  try {
    project.down();
    const buildSeconds = project.build();
    const upSeconds = await project.up();
    await sleep(settleMs);
    return [
      ['image build, s', buildSeconds],
      ['docker compose up, s', upSeconds],
      ...everydayCommands.map((command): [string, number] => [
        `./kubelab ${command}, ms`,
        median(Array.from({ length: repetitions }, () => timeCommandMs(command))),
      ]),
    ];
  } finally {
    project.down();
  }
}
