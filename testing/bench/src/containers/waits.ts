import { measureCommands, measureCommandsWithoutNode, prepareCommands, type Row } from '../commands.js';
import type { BenchProject } from './project.js';

/** Times what a user of Compose waits for: the image build, the start, and commands of `./kubelab`. */
export async function measureComposeWaits(project: BenchProject): Promise<Row[]> {
  const setting = project.commandSetting();
  try {
    project.down();
    const buildSeconds = project.build();
    const upSeconds = await project.up();
    await prepareCommands(setting);
    return [
      ['image build, s', buildSeconds],
      ['docker compose up, s', upSeconds],
      ...measureCommands('Compose', setting),
      ...measureCommandsWithoutNode('Compose without Node.js', setting),
    ];
  } finally {
    project.down();
  }
}
