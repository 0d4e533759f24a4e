import { parseFirstDocument, parseYamlNodes } from '@kubelab/api';
import type { Handle, Plugin } from '../framework/contract.js';
import { type ExtensionPoint, extensionPoints, type Profile } from '../framework/profile.js';
import { allPlugins } from '../plugins/index.js';
import { ConfigError, ConfigReader } from './reader.js';

/**
 * Parses KubeSchedulerConfiguration
 * (https://kubernetes.io/docs/reference/config-api/kube-scheduler-config.v1/): profiles with plugin sets and
 * args, sampling, and backoff. Fields about the process (clientConnection, leaderElection, parallelism, ...)
 * are accepted and ignored. Extenders are rejected.
 */
export interface Configuration {
  readonly backoffInitialMs: number;
  readonly backoffMaxMs: number;
  readonly profiles: readonly ProfileConfiguration[];
}

interface PluginSet {
  readonly enabled: readonly { readonly name: string; readonly weight: number | undefined }[];
  readonly disabled: readonly string[];
}

/** One scheduler profile. `args` holds the unparsed `pluginConfig` arguments by plugin name. */
interface ProfileConfiguration {
  readonly schedulerName: string;
  readonly percentageOfNodesToScore: number | undefined;
  readonly plugins: ReadonlyMap<ExtensionPoint | 'multiPoint', PluginSet>;
  readonly args: ReadonlyMap<string, ConfigReader>;
}

const apiVersion = 'kubescheduler.config.k8s.io/v1';
const ignoredFields = [
  'parallelism',
  'leaderElection',
  'clientConnection',
  'enableProfiling',
  'enableContentionProfiling',
  'delayCacheUntilActive',
];

export const defaultConfiguration: Configuration = {
  backoffInitialMs: 1_000,
  backoffMaxMs: 10_000,
  profiles: [
    {
      schedulerName: 'default-scheduler',
      percentageOfNodesToScore: undefined,
      plugins: new Map(),
      args: new Map(),
    },
  ],
};

/**
 * Throws UserFileError for invalid YAML, and a ConfigError that names the field for an invalid configuration.
 */
export function parseConfiguration(text: string): Configuration {
  const root = new ConfigReader(
    parseFirstDocument(text),
    'config',
    parseYamlNodes(text, { firstOnly: true })[0],
  );
  if (root.field('apiVersion').string() !== apiVersion)
    root.field('apiVersion').fail(`must be ${apiVersion}`);
  root.field('kind').oneOf(['KubeSchedulerConfiguration']);
  const supportedFields = [
    'percentageOfNodesToScore',
    'podInitialBackoffSeconds',
    'podMaxBackoffSeconds',
    'profiles',
  ];
  root.allowFields('apiVersion', 'kind', ...supportedFields, ...ignoredFields);
  const readSecondsAsMs = (name: string, fallback: number) =>
    (root.field(name).optional((field) => field.integerInRange(1, 3_600)) ?? fallback) * 1_000;
  const backoffInitialMs = readSecondsAsMs('podInitialBackoffSeconds', 1);
  const backoffMaxMs = readSecondsAsMs('podMaxBackoffSeconds', 10);
  if (backoffMaxMs < backoffInitialMs)
    root.field('podMaxBackoffSeconds').fail('must not be less than podInitialBackoffSeconds');
  const percentage = parsePercentage(root);
  const profileReaders = root.field('profiles').list();
  const profiles = profileReaders.map((reader) => parseProfile(reader, percentage));
  const schedulerNames = profiles.map(({ schedulerName }) => schedulerName);
  if (new Set(schedulerNames).size !== schedulerNames.length)
    root.field('profiles').fail('schedulerName must be unique');
  const defaultProfiles = defaultConfiguration.profiles.map((profile) => ({
    ...profile,
    percentageOfNodesToScore: percentage,
  }));
  return { backoffInitialMs, backoffMaxMs, profiles: profiles.length === 0 ? defaultProfiles : profiles };
}

/** Reads percentageOfNodesToScore. 0 means unset, in which case the default depends on the cluster size. */
function parsePercentage(reader: ConfigReader): number | undefined {
  const value = reader.field('percentageOfNodesToScore').optional((field) => field.integerInRange(0, 100));
  return value === 0 ? undefined : value;
}

function parseProfile(reader: ConfigReader, percentage: number | undefined): ProfileConfiguration {
  reader.allowFields('schedulerName', 'percentageOfNodesToScore', 'plugins', 'pluginConfig');
  const points = ['multiPoint', ...extensionPoints] as const;
  const pluginSets = reader.field('plugins').allowFields(...points);
  const plugins = new Map<ExtensionPoint | 'multiPoint', PluginSet>();
  for (const point of points) {
    const set = pluginSets.field(point);
    if (!set.isAbsent) plugins.set(point, parsePluginSet(set));
  }
  const args = new Map<string, ConfigReader>();
  for (const entry of reader.field('pluginConfig').list()) {
    const name = parsePluginName(entry.allowFields('name', 'args').field('name'));
    if (args.has(name)) entry.field('name').fail(`repeated config for plugin ${name}`);
    args.set(name, entry.field('args'));
  }
  return {
    schedulerName: reader.field('schedulerName').optional((field) => field.string()) ?? 'default-scheduler',
    percentageOfNodesToScore: parsePercentage(reader) ?? percentage,
    plugins,
    args,
  };
}

function parsePluginSet(reader: ConfigReader): PluginSet {
  reader.allowFields('enabled', 'disabled');
  return {
    enabled: reader
      .field('enabled')
      .list()
      .map((entry) => ({
        name: parsePluginName(entry.allowFields('name', 'weight').field('name')),
        weight: entry.field('weight').optional((weight) => weight.integerInRange(0, 1_000_000)),
      })),
    disabled: reader
      .field('disabled')
      .list()
      .map((entry) => entry.allowFields('name', 'weight').field('name').string()),
  };
}

function parsePluginName(reader: ConfigReader): string {
  const name = reader.string();
  if (!allPlugins.some((known) => known.name === name)) reader.fail(`there is no plugin "${name}"`);
  return name;
}

const emptyPluginSet: PluginSet = { enabled: [], disabled: [] };

/**
 * Creates the plugins and assigns them to the configured extension points. `handle` gives plugins access to
 * the scheduler. Throws ConfigError.
 */
export function createProfile(configuration: ProfileConfiguration, handle: Handle): Profile {
  const { schedulerName, percentageOfNodesToScore, plugins: pluginSets, args } = configuration;
  const instances = new Map<string, Plugin>();
  for (const { name, create } of allPlugins) instances.set(name, create(args.get(name), handle));
  const weights = new Map(allPlugins.map(({ name, weight }) => [name, weight ?? 1]));
  const multiPointNames = resolveMultiPoint(pluginSets.get('multiPoint') ?? emptyPluginSet, weights);
  const pluginsAt = (point: ExtensionPoint): Plugin[] => {
    const { enabled, disabled } = pluginSets.get(point) ?? emptyPluginSet;
    if (point === 'score')
      for (const { name, weight } of enabled) if (weight !== undefined) weights.set(name, weight);
    const explicitNames = enabled.map(({ name }) => name);
    const inheritedNames = disabled.includes('*')
      ? []
      : multiPointNames.filter((name) => !disabled.includes(name));
    // Plugins that are both inherited from multiPoint and enabled explicitly run first.
    const overridingNames = explicitNames.filter((name) => inheritedNames.includes(name));
    const orderedNames = new Set([...overridingNames, ...inheritedNames, ...explicitNames]);
    const pointPlugins: Plugin[] = [];
    for (const name of orderedNames) {
      const plugin = instances.get(name);
      if (plugin !== undefined && implementsPoint(plugin, point)) pointPlugins.push(plugin);
      else if (explicitNames.includes(name))
        throw new ConfigError(`profile ${schedulerName}: plugin ${name} does not extend ${point}`);
    }
    return pointPlugins;
  };
  const plugins = {
    preEnqueue: pluginsAt('preEnqueue'),
    queueSort: pluginsAt('queueSort'),
    preFilter: pluginsAt('preFilter'),
    filter: pluginsAt('filter'),
    postFilter: pluginsAt('postFilter'),
    preScore: pluginsAt('preScore'),
    score: pluginsAt('score'),
    reserve: pluginsAt('reserve'),
    permit: pluginsAt('permit'),
    preBind: pluginsAt('preBind'),
    bind: pluginsAt('bind'),
    postBind: pluginsAt('postBind'),
  };
  if (plugins.queueSort.length !== 1)
    throw new ConfigError(`profile ${schedulerName}: exactly one queueSort plugin is needed`);
  if (plugins.bind.length === 0)
    throw new ConfigError(`profile ${schedulerName}: at least one bind plugin is needed`);
  return { schedulerName, percentageOfNodesToScore, plugins, weights };
}

/**
 * Applies the multiPoint settings to the default plugin list and to `weights`. A default plugin that is also
 * listed in `enabled` keeps its position and gets the configured weight.
 */
function resolveMultiPoint({ enabled, disabled }: PluginSet, weights: Map<string, number>): string[] {
  const defaultNames = allPlugins
    .map(({ name }) => name)
    .filter((name) => !disabled.includes('*') && !disabled.includes(name));
  for (const { name, weight } of enabled) if (weight !== undefined) weights.set(name, weight);
  return [...new Set([...defaultNames, ...enabled.map(({ name }) => name)])];
}

/**
 * Plugins have no filter or score methods: `preFilter` returns the filter, and `preScore` returns the scorer.
 */
function implementsPoint(plugin: Plugin, point: ExtensionPoint): boolean {
  switch (point) {
    case 'queueSort':
      return plugin.compare !== undefined;
    case 'filter':
      return plugin.preFilter !== undefined;
    case 'score':
      return plugin.preScore !== undefined;
    default:
      return plugin[point] !== undefined;
  }
}
