import { type InstanceSettings, parseExtraMounts, type Topology } from '@kubelab/topology';

type Fields = Readonly<Record<string, unknown>>;

const fieldsOf = (value: unknown): Fields =>
  typeof value === 'object' && value !== null ? { ...value } : {};
const toStrings = (value: unknown): string[] => (Array.isArray(value) ? value.map(String) : []);

function mapValues<T>(value: unknown, parseField: (field: unknown) => T): Record<string, T> {
  return Object.fromEntries(Object.entries(fieldsOf(value)).map(([key, field]) => [key, parseField(field)]));
}

/**
 * Reads the instance numbers of each component kind (`numbers`) and the per-instance settings (`own`) from
 * cluster.json.
 */
export function parseStoredTopology({ numbers, own }: Fields): Pick<Topology, 'numbers' | 'own'> {
  const toIntegers = (list: unknown) => toStrings(list).map(Number).filter(Number.isSafeInteger);
  return {
    ...(numbers === undefined ? {} : { numbers: mapValues(numbers, toIntegers) }),
    ...(own === undefined ? {} : { own: mapValues(own, parseInstanceSettings) }),
  };
}

/** Reads the settings of an instance, from cluster.json or from a request to the supervisor. */
export function parseInstanceSettings(value: unknown): InstanceSettings {
  // `phase` marks an unfinished add, remove or replace. `joins` marks an etcd member that joins an existing
  // cluster. `program` is a user's replacement for the built-in component.
  const { phase, joins, cpu, memory, labels, taints, extraMounts, program } = fieldsOf(value);
  const { path, args } = fieldsOf(program);
  return {
    ...(phase === 'joining' || phase === 'leaving' || phase === 'replacing' ? { phase } : {}),
    ...(joins === true ? { joins } : {}),
    ...(typeof cpu === 'string' ? { cpu } : {}),
    ...(typeof memory === 'string' ? { memory } : {}),
    ...(labels === undefined ? {} : { labels: mapValues(labels, String) }),
    ...(taints === undefined ? {} : { taints: toStrings(taints) }),
    ...(extraMounts === undefined ? {} : { extraMounts: parseExtraMounts(extraMounts) }),
    ...(typeof path === 'string' ? { program: { path, args: toStrings(args) } } : {}),
  };
}
