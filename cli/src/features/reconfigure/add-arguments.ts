import type { Change } from '@kubelab/supervisor/control';
import { findScalableKind } from '@kubelab/supervisor/kinds';
import { validateNodeSettings } from '@kubelab/supervisor/node-settings';
import { UsageError } from '@kubelab/terminal';
import type { CommandHost } from '../../host/command-host.js';
import { resolveProgramPath } from './program.js';

export interface AddFlags {
  readonly cpu?: string;
  readonly memory?: string;
  readonly zone?: string;
  readonly label?: readonly string[];
  readonly taint?: readonly string[];
  readonly program?: string;
  readonly wait: boolean;
}

interface AddArguments {
  readonly kindName: string;
  readonly args: readonly string[];
  readonly flags: AddFlags;
}

const nodeOptions = ['cpu', 'memory', 'zone', 'label', 'taint'] as const;

/**
 * Returns the change that the arguments of `kubelab add` ask for. Its `own` field has the settings of the new
 * instance. Throws UsageError.
 */
export function parseAddArguments(
  host: Pick<CommandHost, 'resolvePath'>,
  { kindName, args, flags }: AddArguments,
): Change {
  const { kind = kindName, settingsType } = findScalableKind(kindName) ?? {};
  const nodeOption = nodeOptions.find((option) => flags[option] !== undefined);
  if (nodeOption !== undefined && settingsType !== 'node')
    throw new UsageError(`--${nodeOption} applies only to 'add node'`, 2);
  if (flags.program !== undefined && settingsType !== 'program')
    throw new UsageError("--program applies only to 'add scheduler' and 'add controller-manager'", 2);
  if (flags.program !== undefined)
    return { action: 'add', kind, own: { program: { path: resolveProgramPath(host, flags.program), args } } };
  if (args.length > 0)
    throw new UsageError(
      `unexpected argument '${args[0]}': add creates one component and gives it the lowest free number`,
      2,
    );
  const settings = {
    ...flags,
    labels: Object.fromEntries(flags.label?.map(parseLabel) ?? []),
    taints: flags.taint,
  };
  const createError = (field: string, reason: string) =>
    new UsageError(`--${field.replace(/s$/, '')}: ${reason}`, 2);
  return { action: 'add', kind, own: validateNodeSettings(settings, createError) };
}

function parseLabel(text: string): [string, string] {
  const equalsIndex = text.indexOf('=');
  if (equalsIndex < 0) throw new UsageError(`--label must be KEY=VALUE, not '${text}'`, 2);
  return [text.slice(0, equalsIndex), text.slice(equalsIndex + 1)];
}
