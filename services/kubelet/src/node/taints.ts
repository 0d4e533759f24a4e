import { labelValueDetails, qualifiedNameDetails } from '@kubelab/api';

const effects = ['NoSchedule', 'PreferNoSchedule', 'NoExecute'];

export interface NodeTaint {
  readonly key: string;
  readonly value?: string;
  readonly effect: string;
}

/** Reads `KEY=VALUE:EFFECT` or `KEY:EFFECT`. Returns an error message if it is neither. */
export function parseTaint(text: string): NodeTaint | string {
  const [, key, value = '', effect = ''] = /^([^=:]*)(?:=([^:]*))?:(.*)$/.exec(text) ?? [];
  if (key === undefined || !effects.includes(effect))
    return `'${text}' is not KEY=VALUE:EFFECT or KEY:EFFECT, with one of the effects ${effects.join(', ')}`;
  const [problem] = [...qualifiedNameDetails(key), ...labelValueDetails(value)];
  if (problem !== undefined) return `'${text}': ${problem}`;
  return value === '' ? { key, effect } : { key, value, effect };
}
