// Finds and reads troubleshooting exercises, each of which is a YAML file.

import type { ExerciseList, ExerciseSource, ExerciseSummary } from '@kubelab/chaos';
import { type Disk, DiskError, UserFileError } from '@kubelab/world';
import { readWithManifests, type ScenarioFile } from '../scenario/file.js';
import type { Exercise } from './exercise.js';
import { parseExercise } from './parse.js';

const exercisesMax = 500;
export const exerciseNamePattern = /^[a-z0-9][a-z0-9-]{0,62}$/;
export const exerciseNameRule =
  'an exercise name must consist of at most 63 lowercase letters, digits and hyphens';

/** Reads an exercise and the files that it applies. Rejects with DiskError or UserFileError. */
export function readExerciseFile(disk: Disk, path: string): Promise<ScenarioFile<Exercise>> {
  return readWithManifests(disk, path, parseExercise);
}

/**
 * Reads every NAME.yaml in the folders. If two folders have an exercise with the same name, the later folder
 * wins.
 */
export async function listExercises(
  disk: Disk,
  folders: readonly string[],
): Promise<Pick<ExerciseList, 'exercises' | 'invalid'>> {
  const exercises: ExerciseSummary[] = [];
  const errorMessages: string[] = [];
  const paths = [...(await findExerciseFiles(disk, folders))];
  if (paths.length > exercisesMax)
    errorMessages.push(`only the first ${exercisesMax} of ${paths.length} exercises are listed`);
  for (const [name, path] of paths.slice(0, exercisesMax)) {
    try {
      if (!exerciseNamePattern.test(name)) throw new UserFileError({ file: path }, exerciseNameRule);
      exercises.push({ name, ...(await readExerciseFile(disk, path)).scenario.summary });
    } catch (error) {
      if (error instanceof DiskError) errorMessages.push(`${error.path}: ${error.message}`);
      else if (error instanceof UserFileError) errorMessages.push(error.message);
      else throw error;
    }
  }
  const sortKeyOf = ({ level, topic, name }: ExerciseSummary) => `${level}\n${topic}\n${name}`;
  return {
    exercises: exercises.sort((a, b) => (sortKeyOf(a) < sortKeyOf(b) ? -1 : 1)),
    invalid: errorMessages,
  };
}

export async function findExercise(
  disk: Disk,
  folders: readonly string[],
  name: string,
): Promise<Required<ExerciseSource> | undefined> {
  const path = (await findExerciseFiles(disk, folders)).get(name);
  if (path === undefined) return undefined;
  const { text, files } = await readExerciseFile(disk, path);
  return { name, text, files };
}

async function findExerciseFiles(disk: Disk, folders: readonly string[]): Promise<Map<string, string>> {
  const paths = new Map<string, string>();
  for (const folder of folders) {
    for (const fileName of (await disk.exists(folder)) ? await disk.list(folder) : []) {
      const name = /^([^.].*)\.ya?ml$/.exec(fileName)?.[1];
      if (name !== undefined) paths.set(name, `${folder}/${fileName}`);
    }
  }
  return paths;
}
