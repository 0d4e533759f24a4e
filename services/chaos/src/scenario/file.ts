import { dirname, join } from 'node:path';
import { type Disk, readUserFile, withFileName } from '@kubelab/world';
import { listReferencedFiles, type ParseOptions, parseScenario, type ScenarioFiles } from './parse.js';
import type { Scenario } from './scenario.js';

export interface ScenarioFile<T = Scenario> {
  readonly text: string;
  readonly files: ScenarioFiles;
  readonly scenario: T;
}

/**
 * Reads a scenario and the files that it applies. Pass `text` if the file has already been read, because a
 * pipe cannot be read twice. Rejects with DiskError or UserFileError.
 */
export function readScenarioFile(
  disk: Disk,
  path: string,
  options?: ParseOptions,
  text?: string,
): Promise<ScenarioFile> {
  return readWithManifests(disk, path, (content, files) => parseScenario(content, files, options), text);
}

/** Reads a file and the manifests that its `apply` steps name, and passes both to `parse`. */
export async function readWithManifests<T>(
  disk: Disk,
  path: string,
  parse: (text: string, files: ScenarioFiles) => T,
  preloadedText?: string,
): Promise<ScenarioFile<T>> {
  const text = preloadedText ?? (await readUserFile(disk, path));
  try {
    const files: Record<string, string> = {};
    for (const name of listReferencedFiles(text)) {
      const manifestPath = join(dirname(path), name);
      // The parser reports a missing file, with the line of its step.
      if (await disk.exists(manifestPath)) files[name] = await readUserFile(disk, manifestPath);
    }
    return { text, files, scenario: parse(text, files) };
  } catch (error) {
    throw withFileName(path, error);
  }
}
