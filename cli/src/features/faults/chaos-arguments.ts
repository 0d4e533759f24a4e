import {
  ArgumentError,
  canonicalName,
  type Fault,
  FaultError,
  type FaultOptions,
  faultKinds,
  faultTypeOf,
  faultTypes,
  parseFault,
  parsePlacementTarget,
  toKebabCase,
} from '@kubelab/chaos';
import { UsageError } from '@kubelab/terminal';

/**
 * Converts arguments such as `partition etcd-raft-0 / etcd-raft-1,etcd-raft-2` or `link etcd-raft-0 '*'`,
 * with their options, to a fault. Throws UsageError.
 */
export function parseFaultArguments(words: readonly string[], options: FaultOptions): Fault {
  const [faultName = '', ...faultArgs] = words;
  const kind = canonicalName(faultKinds, faultName);
  if (kind !== 'api') refuseApiOptions(options);
  try {
    const type = findFaultType(faultName);
    const fields = {
      kind: type.kind,
      ...type.command.toFields(faultArgs, options),
      duration: options.duration,
    };
    const definedFields = Object.entries(fields).filter(([, value]) => value !== undefined);
    const fault = parseFault(Object.fromEntries(definedFields), type.kind === kind ? kind : 'fault');
    refuseUnusedOptions(fault, words, options);
    return fault;
  } catch (error) {
    if (!(error instanceof FaultError || error instanceof ArgumentError)) throw error;
    throw new UsageError(error.message, 2);
  }
}

/** Throws UsageError for a flag that has no effect on the fault. */
function refuseUnusedOptions(fault: Fault, words: readonly string[], options: FaultOptions): void {
  const [faultName = '', ...faultArgs] = words;
  const { command } = findFaultType(faultName);
  const isolatesNodes = fault.kind === 'isolate' && parsePlacementTarget(fault.target)?.kind !== 'pods';
  const impliedOptions = ['duration', ...(isolatesNodes || fault.kind === 'powerOff' ? ['wholeNode'] : [])];
  const serializeFields = (given: FaultOptions) => JSON.stringify(command.toFields(faultArgs, given));
  const [unusedName] =
    Object.entries(options)
      .filter(([name, value]) => value !== undefined && !impliedOptions.includes(name))
      .find(([name, value]) => serializeFields({ [name]: value }) === serializeFields({})) ?? [];
  if (unusedName !== undefined)
    throw new UsageError(`--${toKebabCase(unusedName)} does not apply to ${words.join(' ')}`, 2);
}

function findFaultType(word: string) {
  return (
    faultTypes.find(({ command }) => command.commandName === word) ??
    faultTypeOf(canonicalName(faultKinds, word))
  );
}

/**
 * Refuses API options for other kinds of faults. These options narrow a fault, so ignoring them would make
 * the fault broader than the user intended.
 */
function refuseApiOptions(options: FaultOptions): void {
  const apiFlags = faultTypeOf('api').command.options?.map(([flags]) => flags.split(' ')[0]) ?? [];
  for (const [name, value] of Object.entries(options)) {
    const flag = `--${toKebabCase(name)}`;
    if (value === undefined || !apiFlags.includes(flag)) continue;
    const hint = name === 'namespace' ? '; specify pods as NAMESPACE/NAME or NAMESPACE/SELECTOR' : '';
    throw new UsageError(`${flag} is only for api faults${hint}`, 2);
  }
}
