import type { AddCommands } from '../command-line/command-host.js';
import { exerciseCommands } from './command.js';

/** Adds `kubelab exercise` with the backup step, which needs Node.js and is missing in a browser tab. */
export const addExercise: AddCommands = (program, host, data, withCode) => {
  const add = exerciseCommands(async (file) => {
    const { backup } = await import('../backup/backup.js');
    await backup(host, data(), file, { volumes: false });
  });
  add(program, host, data, withCode);
};
