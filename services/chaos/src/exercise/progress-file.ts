import type { ExerciseCheck, ExerciseSource } from '@kubelab/chaos';
import { WireError } from '@kubelab/wire';
import { DamagedDocumentError, type Disk, decodeDocument, encodeDocument } from '@kubelab/world';
import { isRecord } from '@kubelab/world/helpers';
import type { NodeSettings } from './nodes.js';

/**
 * The state of the current exercise. It is saved before set-up begins, and removed when clean-up has
 * finished.
 */
export interface Attempt {
  readonly source: Required<ExerciseSource>;
  /** The node settings from before the set-up, which the clean-up restores. */
  readonly nodes: readonly NodeSettings[];
  /**
   * True while the learner can work on the exercise. False while set-up or clean-up is running or was
   * interrupted.
   */
  readonly isOpen: boolean;
  readonly hintsShown: number;
  readonly isSolutionShown: boolean;
  /** The result of the most recent check. */
  readonly check?: ExerciseCheck;
}

export interface Progress {
  /** The names of the exercises that the learner has solved. */
  readonly solved: readonly string[];
  readonly attempt?: Attempt;
}

const formatVersion = 1;

/**
 * Stores the learner's progress in a file instead of etcd, because an exercise may stop etcd or restore it
 * from a backup.
 */
export class ProgressFile {
  readonly #disk: Disk;
  readonly #path: string;

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#path = `${directory}/exercises.json`;
  }

  async read(): Promise<Progress> {
    if (!(await this.#disk.exists(this.#path))) return { solved: [] };
    try {
      const progress = decodeDocument(this.#path, await this.#disk.readFile(this.#path), formatVersion);
      if (isProgress(progress)) return progress;
      throw new DamagedDocumentError('its list of exercises is missing or invalid');
    } catch (error) {
      if (!(error instanceof DamagedDocumentError)) throw error;
      throw new WireError('failedPrecondition', `${this.#path} is damaged (${error.message}); remove it`);
    }
  }

  write(progress: Progress): Promise<void> {
    // The JSON is indented by 2 spaces.
    return this.#disk.writeFileAtomic(this.#path, encodeDocument(formatVersion, progress, 2));
  }
}

function isProgress(value: unknown): value is Progress {
  if (!isRecord(value) || !Array.isArray(value.solved)) return false;
  const { attempt } = value;
  return (
    attempt === undefined || (isRecord(attempt) && isRecord(attempt.source) && Array.isArray(attempt.nodes))
  );
}
