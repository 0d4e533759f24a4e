import { type ConfigMap, configMapKind, type EnvVar, secretKind } from '@kubelab/api';
import { keyAndValue } from '../arguments.js';
import { changeContainers, chosenContainers, containersFlag } from '../container-changes.js';
import { KubectlError } from '../contract.js';
import { kindsCalled } from '../discovery.js';
import { failedTo } from '../errors.js';
import { type Found, type Session, type Verb, writeFlags } from '../session.js';
import { chosenObjects, objectsAndChanges, targetFlags } from '../targets.js';

export const setEnv: Verb = {
  name: 'set env',
  usage: 'TYPE/NAME (KEY=VALUE | KEY-)... [--from=configmap/NAME] [--list]',
  flags: [
    containersFlag,
    '-e, --env=KEY=VALUE',
    '--from=TYPE/NAME',
    '--prefix=TEXT',
    '--list',
    ...targetFlags,
    ...writeFlags,
  ],
  async run(session) {
    const { args } = session;
    const [words, given] = objectsAndChanges(args.words);
    const changes = [...args.all('env'), ...given];
    const isRemoval = (change: string) => /^[^=]+-$/.test(change);
    const values = changes
      .filter((change) => !isRemoval(change))
      .map((change) => keyAndValue(change, 'environment variable'));
    const added = [...values.map(([name, value]) => ({ name, value })), ...(await references(session))];
    if (changes.length + added.length === 0 && !args.has('list'))
      throw new KubectlError('at least one environment variable must be provided');
    const changed = (old: readonly EnvVar[] = []) => {
      const prefixed = added.map((variable) => ({
        ...variable,
        name: (args.text('prefix') ?? '') + variable.name,
      }));
      const byName = new Map([...old, ...prefixed].map((variable) => [variable.name, variable]));
      for (const removal of changes.filter(isRemoval)) byName.delete(removal.slice(0, -1));
      return byName.size === 0 ? undefined : [...byName.values()];
    };
    await session.each(await chosenObjects(session, words), async (found) => {
      if (args.has('list')) return printVariables(session, found);
      const patched = await changeContainers(session, found, 'env', changed).catch(
        failedTo('patch env update to pod template:'),
      );
      if (patched !== undefined) session.report(patched, 'env updated');
    });
  },
};

/** Returns a variable for each key of the object that `--from` names. */
async function references(session: Session): Promise<EnvVar[]> {
  const [type, name] = session.args.text('from')?.split('/') ?? [];
  if (type === undefined) return [];
  const [kind] = await kindsCalled(session, type);
  if (!name || (kind !== configMapKind && kind !== secretKind))
    throw new KubectlError('--from must be configmap/NAME or secret/NAME');
  const { data = {} } = await session.client.for<ConfigMap>(kind).get(session.namespace, name);
  const field = kind === secretKind ? 'secretKeyRef' : 'configMapKeyRef';
  return Object.keys(data).map((key) => ({
    name: key.replace(/\W/g, '_').toUpperCase(),
    valueFrom: { [field]: { name, key } },
  }));
}

function printVariables(session: Session, found: Found): void {
  for (const { container } of chosenContainers(session, found)) {
    session.print(`# ${found.kind.kind} ${found.object.metadata.name}, container ${container.name}`);
    for (const variable of container.env ?? []) session.print(variableLine(variable));
  }
}

function variableLine({ name, value = '', valueFrom = {} }: EnvVar): string {
  const { configMapKeyRef, secretKeyRef, fieldRef, resourceFieldRef } = valueFrom;
  const source = configMapKeyRef ?? secretKeyRef;
  if (source)
    return `# ${name} from ${secretKeyRef ? 'secret' : 'configmap'} ${source.name}, key ${source.key}`;
  if (fieldRef) return `# ${name} from field path ${fieldRef.fieldPath}`;
  return resourceFieldRef ? `# ${name} from resource field ${resourceFieldRef.resource}` : `${name}=${value}`;
}
