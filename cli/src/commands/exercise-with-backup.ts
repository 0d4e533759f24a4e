import type { AddCommand } from '../flags/add-command.js';
import { exerciseCommands } from './exercise.js';

/** Adds `kubelab exercise` with the backup step, which needs Node.js and is missing in a browser tab. */
export const addExercise: AddCommand = (program, host, getDataDirectory, withExitCode) => {
  const add = exerciseCommands(async (file) => {
    const { backup } = await import('../actions/backup/backup.js');
    await backup(host, getDataDirectory(), file, { volumes: false });
  });
  add(program, host, getDataDirectory, withExitCode);
};
