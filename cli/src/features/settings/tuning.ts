import { historyHours, historyMiB } from '@kubelab/history/limits';
import type { ClusterOptions } from '@kubelab/supervisor/cluster';
import { endpointDelayMsMax } from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';
import { type TimingsName, timingsNames } from '@kubelab/world';
import { InvalidArgumentError } from 'commander';
import { numberWithin, parseBoolean, parseDurationMs } from '../../host/option-values.js';
import { versionVariable } from './version-choice.js';

/**
 * Cluster settings that can be given both as an option of `kubelab up` and as an environment variable for
 * Docker Compose and Swarm. `value` is the placeholder for the option's argument in the help.
 */
export const tunings = [
  {
    setting: 'historyMiB',
    option: '--history-mib',
    value: '<n>',
    variable: 'KUBELAB_HISTORY_MIB',
    helpText: 'maximum disk space for stored logs, traces and object changes, in MiB',
    defaultValue: historyMiB.defaultValue,
    parse: numberWithin(historyMiB),
  },
  {
    setting: 'historyHours',
    option: '--history-hours',
    value: '<n>',
    variable: 'KUBELAB_HISTORY_HOURS',
    helpText: 'number of hours to keep stored logs, traces and object changes',
    defaultValue: historyHours.defaultValue,
    parse: numberWithin(historyHours),
  },
  {
    setting: 'electOnDisconnect',
    option: '--elect-on-disconnect',
    value: '<true|false>',
    variable: 'KUBELAB_ELECT_ON_DISCONNECT',
    helpText: 'if false, a killed etcd leader is detected only after the election timeout, as in real etcd',
    defaultValue: true,
    parse: parseBoolean,
  },
  {
    setting: 'timings',
    option: '--timings',
    value: '<kubelab|kubernetes>',
    variable: 'KUBELAB_TIMINGS',
    helpText: 'which timeouts to use; with kubernetes, failover takes as long as in real Kubernetes and etcd',
    defaultValue: 'kubelab',
    parse: parseTimingsName,
  },
  {
    setting: 'strict',
    option: '--strict',
    value: '[true|false]',
    variable: 'KUBELAB_STRICT',
    helpText: "use Kubernetes' timeouts and endpoint propagation, and choose endpoints at random",
    defaultValue: false,
    parse: parseBoolean,
  },
  {
    setting: 'endpointDelay',
    option: '--endpoint-delay',
    value: '<duration>',
    variable: 'KUBELAB_ENDPOINT_DELAY',
    helpText: 'additional time until Services and Ingresses apply an endpoint change',
    defaultValue: '0s',
    parse: parseEndpointDelay,
  },
] as const;

function parseEndpointDelay(text: string): string {
  if (parseDurationMs(text) > endpointDelayMsMax) throw new InvalidArgumentError('expected at most 60s.');
  return text;
}

function parseTimingsName(text: string): TimingsName {
  const name = timingsNames.find((known) => known === text);
  if (name === undefined) throw new InvalidArgumentError(`expected ${timingsNames.join(' or ')}.`);
  return name;
}

/**
 * This variable holds the text of an audit Policy, because the apiservers' containers cannot read the user's
 * files.
 */
const auditVariable = 'KUBELAB_AUDIT_POLICY';

type Tuning = Pick<ClusterOptions, (typeof tunings)[number]['setting']>;

/** The options, under the names that commander gives them. */
export interface TuningFlags {
  readonly historyMib?: number;
  readonly historyHours?: number;
  readonly electOnDisconnect?: boolean;
  readonly timings?: TimingsName;
  readonly strict?: boolean;
  readonly endpointDelay?: string;
}

/** Takes each setting from its flag, or else from the cluster's previous start. */
export function chooseTuning(flags: TuningFlags, previousTuning: Tuning | undefined): Tuning {
  const strict = flags.strict ?? previousTuning?.strict;
  if (strict && flags.timings === 'kubelab')
    throw new UsageError(
      "a strict cluster uses Kubernetes' timings; omit --timings kubelab, or use --strict=false",
      2,
    );
  return {
    strict,
    endpointDelay: flags.endpointDelay ?? previousTuning?.endpointDelay,
    historyMiB: flags.historyMib ?? previousTuning?.historyMiB,
    historyHours: flags.historyHours ?? previousTuning?.historyHours,
    electOnDisconnect: flags.electOnDisconnect ?? previousTuning?.electOnDisconnect,
    timings: flags.timings ?? previousTuning?.timings,
  };
}

/** Returns the arguments that pass the settings on to another `kubelab up`. */
export function tuningArguments(tuning: Tuning): string[] {
  return tunings.flatMap(({ setting, option }) =>
    tuning[setting] === undefined ? [] : [`${option}=${tuning[setting]}`],
  );
}

const variables = [...tunings, { setting: 'auditPolicy', variable: auditVariable, defaultValue: '' }];

/**
 * Maps each setting to a `${VARIABLE:-default}` expression, which Docker interpolates in the Compose file.
 */
export const tuningExpressions = Object.fromEntries(
  variables.map(({ setting, variable, defaultValue }) => [setting, `\${${variable}:-${defaultValue}}`]),
);

/** Passes the variables to the `set-up` container, which validates them before any component starts. */
export const tuningEnvironment = Object.fromEntries(
  [...variables, { variable: versionVariable }].map(({ variable }) => [variable, `\${${variable}:-}`]),
);

/** Throws UsageError with the name of a variable that has a wrong value. An empty value means the default. */
export function requireUsableVariables(env: Readonly<Record<string, string | undefined>>): void {
  if (env.KUBELAB_STRICT === 'true' && env.KUBELAB_TIMINGS === 'kubelab')
    throw new UsageError(
      "a strict cluster uses Kubernetes' timings; unset KUBELAB_TIMINGS or KUBELAB_STRICT",
      2,
    );
  for (const { variable, parse } of tunings) {
    const text = env[variable] ?? '';
    try {
      if (text !== '') parse(text);
    } catch (error) {
      if (!(error instanceof InvalidArgumentError)) throw error;
      throw new UsageError(`invalid ${variable} '${text}': ${error.message}`, 2);
    }
  }
}

/** Rejects with UserFileError if the variable has an invalid Policy. */
export async function requireUsableAuditVariable(
  env: Readonly<Record<string, string | undefined>>,
): Promise<void> {
  const text = env[auditVariable] ?? '';
  if (text !== '') (await import('@kubelab/apiserver/audit-policy')).parseAuditPolicy(auditVariable, text);
}
