import type { AddCommand } from '../flags/add-command.js';
import { defineExerciseCommand } from './exercise.js';

/**
 * Registers `kubelab exercise` for the Node.js CLI, with support for exercises whose setup takes a backup.
 * This is separate from exercise.ts, because the in-browser simulator shares that file and cannot take
 * backups.
 */
export const addExerciseCommand: AddCommand = (program, host, getDataDirectory, withExitCode) => {
  const addCommand = defineExerciseCommand(async (file) => {
    const { backup } = await import('../actions/backup/backup.js');
    await backup(host, getDataDirectory(), file, { volumes: false, isForExercise: true });
  });
  addCommand(program, host, getDataDirectory, withExitCode);
};
