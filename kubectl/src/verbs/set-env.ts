import { type ConfigMap, type Container, configMapKind, type EnvVar, secretKind } from '@kubelab/api';
import { splitKeyValue } from '../arguments.js';
import { changeContainers, containersFlag } from '../container-changes.js';
import { KubectlError, UnsupportedUsageError } from '../contract.js';
import { resolveKinds } from '../discovery.js';
import { type ObjectWithKind, type Session, type Verb, writeFlags } from '../session.js';
import { splitObjectsAndChanges, targetFlags } from '../targets.js';

export const setEnv: Verb = {
  name: 'set env',
  usage: 'TYPE/NAME (KEY=VALUE | KEY-)... [--from=configmap/NAME] [--list]',
  flags: [
    containersFlag,
    '-e, --env=KEY=VALUE',
    '--from=TYPE/NAME',
    '--keys=KEY,...',
    '--prefix=TEXT',
    '--list',
    ...targetFlags,
    ...writeFlags,
  ],
  async run(session) {
    const { args } = session;
    const [objectArgs, changeArgs] = splitObjectsAndChanges(args.positionals, 'environment');
    if (args.isEnabled('list') && args.text('output'))
      throw new KubectlError('--list and --output may not be specified together');
    const changes = [...args.allValues('env'), ...changeArgs];
    const isRemoval = (change: string) => /^[^=]+-$/.test(change);
    const assignments = changes
      .filter((change) => !isRemoval(change))
      .map((change) => splitKeyValue(change, 'environment variable'));
    const addedVariables = [
      ...assignments.map(([name, value]) => (value === '' ? { name } : { name, value })),
      ...(await variablesFromSource(session)),
    ];
    if (changes.length + addedVariables.length === 0 && !args.isEnabled('list'))
      throw new UnsupportedUsageError('set env without a variable');
    const prefixedVariables = addedVariables.map((variable) => ({
      ...variable,
      name: (args.text('prefix') ?? '') + variable.name,
    }));
    const mergeEnv = (currentEnv: readonly EnvVar[] = []) => {
      // If a name has several values, the first is used.
      const mergedVariables = [...currentEnv, ...prefixedVariables].map(
        (variable) => prefixedVariables.find(({ name }) => name === variable.name) ?? variable,
      );
      return [...new Set(mergedVariables)].filter(({ name }) => !changes.includes(`${name}-`));
    };
    const change = (containers: Container[], { object: { kind, metadata } }: ObjectWithKind) => {
      if (containers.length === 0)
        session.warn(
          `Warning: ${kind}/${metadata.name} does not have any containers matching "${args.text('containers') ?? ''}"`,
        );
      for (const container of containers) {
        const env = mergeEnv(container.env);
        if (args.isEnabled('list'))
          session.print(
            [`# ${kind} ${metadata.name}, container ${container.name}`, ...env.map(variableLine)].join('\n'),
          );
        else if (env.length > 0) container.env = env;
        else delete container.env;
      }
    };
    await changeContainers(session, {
      objectArgs,
      change,
      action: 'patch env update to pod template:',
      outcome: 'env updated',
    });
  },
};

/** Returns a variable for each key of the object that `--from` names. */
async function variablesFromSource(session: Session): Promise<EnvVar[]> {
  const [type, name] = session.args.text('from')?.split('/') ?? [];
  const keys = session.args.list('keys');
  if (type === undefined && keys.length > 0)
    throw new KubectlError('when specifying --keys, a configmap or secret must be provided with --from');
  if (type === undefined) return [];
  if (session.args.text('filename') ?? session.args.text('selector'))
    throw new UnsupportedUsageError('--from together with -f or --selector');
  const [kind] = await resolveKinds(session, type);
  if (!name || (kind !== configMapKind && kind !== secretKind))
    throw new KubectlError('--from must be configmap/NAME or secret/NAME');
  const { data = {} } = await session.client.for<ConfigMap>(kind).get(session.namespace, name);
  const field = kind === secretKind ? 'secretKeyRef' : 'configMapKeyRef';
  return Object.keys(data)
    .filter((key) => keys.length === 0 || keys.includes(key))
    .map((key) => {
      const variable = key.replace(/\W/g, '_').toUpperCase();
      if (variable !== key) session.warn(`Warning: key ${key} transferred to ${variable}`);
      return { name: variable, valueFrom: { [field]: { name, key } } };
    });
}

function variableLine({ name, value = '', valueFrom = {} }: EnvVar): string {
  const { configMapKeyRef, secretKeyRef, fieldRef, resourceFieldRef } = valueFrom;
  const source = configMapKeyRef ?? secretKeyRef;
  if (source)
    return `# ${name} from ${secretKeyRef ? 'secret' : 'configmap'} ${source.name}, key ${source.key}`;
  if (fieldRef) return `# ${name} from field path ${fieldRef.fieldPath}`;
  return resourceFieldRef ? `# ${name} from resource field ${resourceFieldRef.resource}` : `${name}=${value}`;
}
