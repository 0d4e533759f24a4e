/**
 * Describes every built-in row of a failover test. All stages read this table: the scenario's parser, the
 * scheduler, the faults, the rules, the diagnosis and the verification of patches.
 */

/** Decides which rule applies (rules/judge.ts). All but `planned` and `crash` last until healed. */
export type FaultKind = 'planned' | 'api' | 'crash' | 'unresponsive' | 'node' | 'outage';

/** The flag that adds a row, if it is not `standard`. A test with any other row needs a strict cluster. */
type RowGroup = 'standard' | '--extended' | '--upgrade-from' | '--split-brain';

/** The aspect of a workload that a patch changes (fixes/effects.ts). */
export type Setting =
  | 'termination'
  | 'readiness'
  | 'liveness'
  | 'startup'
  | 'routing'
  | 'rollout'
  | 'scheduling'
  | 'budget';

export interface RowType {
  readonly group: RowGroup;
  readonly kind: FaultKind;
  /**
   * `replica`: one row for each workload, with a round for each replica. `node`: one row, with a round for
   * the node of each replica. `dependency`: one row for each workload that others may call. `everything`: one
   * row with one round.
   */
  readonly hits: 'replica' | 'node' | 'dependency' | 'everything';
  /** The fault cuts a node off, so the client must run on another node. */
  readonly disablesNode?: true;
  /** Which detectors apply (diagnosis/detectors.ts). */
  readonly diagnosis: 'replicas' | 'callers' | 'versions' | 'leaders';
  /**
   * A patch of one of these settings can make the row fail, so its verification runs the row. A row is left
   * out where a shorter one has the same risk: a drain removes a node as a power-off does.
   */
  readonly worsenedBy: readonly Setting[];
  /** One round with its recovery, for a small application with Kubernetes' timeouts. */
  readonly roundSeconds: number;
  readonly kernelFeatures?: readonly ('CONFIG_NF_TABLES_INET' | 'CONFIG_NFT_CT' | 'CONFIG_NFT_FWD_NETDEV')[];
}

const packetFilter = ['CONFIG_NF_TABLES_INET'] as const;
const podReplacement = ['termination', 'readiness', 'startup', 'routing', 'rollout', 'scheduling'] as const;
const probes = ['readiness', 'liveness'] as const;

const standard = { group: 'standard', diagnosis: 'replicas' } as const;
const nodeFailure = {
  ...standard,
  kind: 'node',
  hits: 'node',
  disablesNode: true,
  worsenedBy: [],
  roundSeconds: 70,
  kernelFeatures: packetFilter,
} as const;
const outage = {
  group: '--extended',
  kind: 'outage',
  diagnosis: 'callers',
  worsenedBy: probes,
  roundSeconds: 35,
  kernelFeatures: packetFilter,
} as const;
const versionChange = {
  group: '--upgrade-from',
  kind: 'planned',
  hits: 'everything',
  diagnosis: 'versions',
  worsenedBy: [...podReplacement, 'liveness'],
  roundSeconds: 40,
} as const;
const leaderFailure = {
  group: '--split-brain',
  kind: 'outage',
  hits: 'replica',
  diagnosis: 'leaders',
  worsenedBy: [...probes, 'routing'],
  roundSeconds: 85,
  kernelFeatures: packetFilter,
} as const;

/** In the order of the report. */
export const rowTable = {
  'rolling-restart': {
    ...standard,
    kind: 'planned',
    hits: 'replica',
    worsenedBy: podReplacement,
    roundSeconds: 12,
  },
  'pod-deletion': {
    ...standard,
    kind: 'planned',
    hits: 'replica',
    worsenedBy: ['termination'],
    roundSeconds: 10,
  },
  crash: {
    ...standard,
    kind: 'crash',
    hits: 'replica',
    worsenedBy: ['liveness', 'startup', 'routing'],
    roundSeconds: 5,
  },
  freeze: { ...standard, kind: 'unresponsive', hits: 'replica', worsenedBy: probes, roundSeconds: 50 },
  drain: {
    ...standard,
    kind: 'planned',
    hits: 'node',
    worsenedBy: ['scheduling', 'budget'],
    roundSeconds: 15,
  },
  'power-off': nodeFailure,
  isolation: nodeFailure,
  'api-outage': { ...standard, kind: 'api', hits: 'everything', worsenedBy: [], roundSeconds: 65 },
  'dns-outage': { ...outage, hits: 'everything' },
  slow: { ...outage, hits: 'dependency', kernelFeatures: [...packetFilter, 'CONFIG_NFT_FWD_NETDEV'] },
  unreachable: { ...outage, hits: 'dependency', kernelFeatures: [...packetFilter, 'CONFIG_NFT_CT'] },
  blackout: {
    ...outage,
    hits: 'everything',
    worsenedBy: [...probes, 'startup', 'routing'],
    roundSeconds: 70,
  },
  upgrade: versionChange,
  rollback: versionChange,
  'leader-partition': leaderFailure,
  'leader-loses-api': { ...leaderFailure, disablesNode: true },
} as const satisfies Record<string, RowType>;

export type BuiltInFault = keyof typeof rowTable;
type FaultIn<Group extends RowGroup> = {
  [Name in BuiltInFault]: (typeof rowTable)[Name]['group'] extends Group ? Name : never;
}[BuiltInFault];

/** These rows choose a replica for each round (run/targets.ts). */
export type SuiteFault = FaultIn<'standard' | '--split-brain'>;
/** These rows have one round (extended/faults.ts). */
export type ExtendedFault = FaultIn<'--extended' | '--upgrade-from'>;
export type VersionFault = FaultIn<'--upgrade-from'>;

export const builtInFaults = Object.keys(rowTable).filter(isBuiltInFault);

function isBuiltInFault(name: string): name is BuiltInFault {
  return Object.hasOwn(rowTable, name);
}

/** Undefined for the row of a scenario's own steps. */
export function rowTypeOf(name: BuiltInFault): RowType;
export function rowTypeOf(name: string): RowType | undefined;
export function rowTypeOf(name: string): RowType | undefined {
  return isBuiltInFault(name) ? rowTable[name] : undefined;
}

export function isExtendedFault(name: string): name is ExtendedFault {
  const group = rowTypeOf(name)?.group;
  return group === '--extended' || group === '--upgrade-from';
}

export function faultsOf(group: RowGroup): BuiltInFault[] {
  return builtInFaults.filter((name) => rowTable[name].group === group);
}

/** The fault of a row ID, such as `crash` for `crash.db`. */
export function faultOfRow(id: string): BuiltInFault | undefined {
  return builtInFaults.find((name) => name === id.split('.')[0]);
}
