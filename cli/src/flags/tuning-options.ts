import type { Command } from 'commander';
import { tunings } from '../features/settings/tuning.js';

/** Adds a flag for each tunable cluster setting, such as `--timings`. */
export function addTuningOptions(command: Command): void {
  for (const { option, value: placeholder, helpText, defaultValue, parse } of tunings)
    command.option<number | boolean | string>(
      `${option} ${placeholder}`,
      `${helpText} (default: ${defaultValue})`,
      parse,
    );
}
