// The `kubectl config` subcommands of the browser terminal.

import { isKubeObject } from '@kubelab/api';
import { KubectlError, type Session as KubectlSession, outputFlag, yamlOutput } from '@kubelab/kubectl';
import { columns } from '@kubelab/terminal';
import { Kubeconfig, type Section } from '../kubeconfig.js';
import type { BrowserKubectlVerb } from '../session.js';

const sections: readonly Section[] = ['cluster', 'context', 'user'];

/** Defines a subcommand that reads the kubeconfig. `work` returns the text to print. */
const defineReadVerb = (
  name: string,
  usage: string,
  flags: string[],
  work: (config: Kubeconfig, kubectl: KubectlSession) => string | undefined,
): BrowserKubectlVerb => ({
  name: `config ${name}`,
  usage,
  flags,
  async run(kubectl, task, { settings }) {
    const text = work(new Kubeconfig(task), kubectl);
    if (text !== undefined) kubectl.print(text);
    const savedConfig = new Kubeconfig(task);
    settings.namespace = String(
      savedConfig.entries('context').get(savedConfig.currentContext)?.namespace || 'default',
    );
  },
});

const defineWriteVerb: typeof defineReadVerb = (name, usage, flags, work) =>
  defineReadVerb(name, usage, flags, (config, kubectl) => {
    const text = work(config, kubectl);
    config.save();
    return text;
  });

function requireEntry(config: Kubeconfig, section: Section, name: string) {
  const entry = config.entries(section).get(name);
  if (entry === undefined) throw new KubectlError(`no ${section} exists with the name: "${name}"`);
  return entry;
}

function mergeFlagsIntoEntry(
  config: Kubeconfig,
  section: Section,
  name: string,
  { args }: KubectlSession,
): void {
  const keys = args.givenFlags
    .map((flag) => flag.slice(2, flag.indexOf('=')))
    .filter((key) => key !== 'current');
  config.set(section, name, {
    ...config.entries(section).get(name),
    ...Object.fromEntries(keys.map((key) => [key, args.text(key)])),
  });
}

const view = defineReadVerb(
  'view',
  '[--minify]',
  ['--minify', '--raw', '--flatten', outputFlag],
  (config, { args, printer }) => {
    if (args.isEnabled('minify')) {
      const { cluster, user } = requireEntry(config, 'context', config.currentContext);
      const retainedNames = { cluster, user, context: config.currentContext };
      for (const section of sections)
        for (const name of config.entries(section).keys())
          if (name !== retainedNames[section]) config.set(section, name, undefined);
    }
    if (!args.isEnabled('raw') && !args.isEnabled('flatten'))
      for (const user of config.entries('user').values())
        for (const key of ['token', 'password']) user[key] &&= 'REDACTED';
    const object = { ...config.fields, metadata: {} };
    if (args.text('output') === 'json') return JSON.stringify(config.fields, null, 4);
    return printer && args.text('output') !== 'yaml' && isKubeObject(object)
      ? void printer(object)
      : yamlOutput(config.fields);
  },
);

const getContexts = defineReadVerb(
  'get-contexts',
  '[NAME...]',
  ['-o, --output=name', '--no-headers'],
  (config, { args }) => {
    const names = args.positionals.length > 0 ? args.positionals : [...config.entries('context').keys()];
    const rows = names.map((name) => {
      const { cluster, user, namespace } = requireEntry(config, 'context', name);
      return [name === config.currentContext ? '*' : '', name, cluster, user, namespace].map((cell) =>
        String(cell ?? ''),
      );
    });
    if (!args.isEnabled('no-headers')) rows.unshift(['CURRENT', 'NAME', 'CLUSTER', 'AUTHINFO', 'NAMESPACE']);
    return (args.text('output') === 'name' ? names : columns(rows)).join('\n');
  },
);

export const configVerbs: readonly BrowserKubectlVerb[] = [
  view,
  defineReadVerb('current-context', '', [], ({ currentContext }) => {
    if (currentContext === '') throw new KubectlError('current-context is not set');
    return currentContext;
  }),
  getContexts,
  ...(['cluster', 'user'] as const).map((section) =>
    defineReadVerb(`get-${section}s`, '', [], (config) =>
      ['NAME', ...config.entries(section).keys()].join('\n'),
    ),
  ),
  defineWriteVerb('use-context|use', 'NAME', [], (config, kubectl) => {
    // `newObjectName` returns the command's NAME argument.
    requireEntry(config, 'context', kubectl.newObjectName());
    config.fields['current-context'] = kubectl.newObjectName();
    return `Switched to context "${config.currentContext}".`;
  }),
  defineWriteVerb(
    'set-context',
    '(NAME | --current) [--namespace=NAME]',
    ['--current', '--cluster=NAME', '--user=NAME'],
    (config, kubectl) => {
      const name = kubectl.args.isEnabled('current') ? config.currentContext : kubectl.newObjectName();
      const outcome = config.entries('context').has(name) ? 'modified' : 'created';
      mergeFlagsIntoEntry(config, 'context', name, kubectl);
      return `Context "${name}" ${outcome}.`;
    },
  ),
  defineWriteVerb('set-cluster', 'NAME --server=URL', ['--certificate-authority=FILE'], (config, kubectl) => {
    mergeFlagsIntoEntry(config, 'cluster', kubectl.newObjectName(), kubectl);
    return `Cluster "${kubectl.newObjectName()}" set.`;
  }),
  defineWriteVerb(
    'set-credentials',
    'NAME',
    ['--token=TOKEN', '--username=NAME', '--password=TEXT', '--client-certificate=FILE', '--client-key=FILE'],
    (config, kubectl) => {
      mergeFlagsIntoEntry(config, 'user', kubectl.newObjectName(), kubectl);
      return `User "${kubectl.newObjectName()}" set.`;
    },
  ),
  defineWriteVerb('rename-context', 'NAME NEW_NAME', [], (config, kubectl) => {
    const [oldName = '', name] = kubectl.args.positionals;
    if (name === undefined || config.entries('context').has(name))
      throw kubectl.usageError('NEW_NAME is required, and must not be an existing context');
    config.set('context', name, requireEntry(config, 'context', oldName));
    config.set('context', oldName, undefined);
    if (config.currentContext === oldName) config.fields['current-context'] = name;
    return `Context "${oldName}" renamed to "${name}".`;
  }),
  defineWriteVerb('unset', 'users.NAME | contexts.NAME[.FIELD] | current-context', [], (config, kubectl) => {
    const [topLevelKey = '', name, field] = kubectl.newObjectName().split('.');
    const section = sections.find((candidate) => `${candidate}s` === topLevelKey);
    if (section && name)
      config.set(
        section,
        name,
        field ? { ...requireEntry(config, section, name), [field]: undefined } : undefined,
      );
    else delete config.fields[topLevelKey];
    return `Property "${kubectl.newObjectName()}" unset.`;
  }),
  ...sections.map((section) =>
    defineWriteVerb(`delete-${section}`, 'NAME', [], (config, kubectl) => {
      requireEntry(config, section, kubectl.newObjectName());
      config.set(section, kubectl.newObjectName(), undefined);
      return `deleted ${section} ${kubectl.newObjectName()} from ${config.path}`;
    }),
  ),
];
