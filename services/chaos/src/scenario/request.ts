import { WireError } from '@kubelab/wire';
import { UserFileError } from '@kubelab/world';
import { isRecord } from '@kubelab/world/helpers';
import type { ScenarioFiles } from './parse.js';

const scenarioLengthMax = 2 ** 20;

/**
 * Returns the files that a caller has sent with a scenario. Throws WireError if the scenario and its files
 * are too large.
 */
export function parseRequestFiles(scenarioText: string, files: unknown): ScenarioFiles {
  const fileEntries = Object.entries(isRecord(files) ? files : {}).map(
    ([name, text]) => [name, String(text)] as const,
  );
  const totalLength = scenarioText.length + fileEntries.reduce((sum, [, text]) => sum + text.length, 0);
  if (totalLength > scenarioLengthMax)
    throw new WireError(
      'invalidArgument',
      `a scenario and its files must not exceed ${scenarioLengthMax} characters`,
    );
  return Object.fromEntries(fileEntries);
}

export function rethrowAsInvalidArgument(error: unknown): never {
  if (!(error instanceof UserFileError)) throw error;
  throw new WireError('invalidArgument', error.message, { cause: error });
}
