import {
  ApiError,
  componentStatusKind,
  type KubeObject,
  type Lease,
  leaseKind,
  matchesAll,
  parseLabelSelector,
  statusErrors,
} from '@kubelab/api';
import { column, nameColumn } from '@kubelab/api/printing';
import { StoreError } from '@kubelab/store';
import type { World } from '@kubelab/world';
import { tableWithColumns } from '../../printers/table.js';
import type { ApiCall, ApiReply } from '../../request/contract.js';
import type { RequestInfo } from '../../request/request-info.js';
import type { Storage } from '../../storage/storage.js';
import { type AcceptedForm, includeObjectOf, jsonForm, reply } from '../negotiate.js';

/**
 * Serves `componentstatuses`. Kubernetes checks the health ports of its control plane. This apiserver reads
 * the leader election Leases of the scheduler and the controller-manager, and checks that the store
 * responds. These objects are not stored.
 */

interface ComponentStatus extends KubeObject {
  readonly conditions: readonly {
    readonly type: string;
    readonly status: string;
    readonly message: string;
    readonly error?: string;
  }[];
}

const electedComponents = ['controller-manager', 'scheduler'];
const columns = [
  nameColumn,
  column<ComponentStatus>('Status', ({ conditions }) =>
    conditions[0]?.status === 'True' ? 'Healthy' : 'Unhealthy',
  ),
  column<ComponentStatus>('Message', ({ conditions }) => conditions[0]?.message ?? ''),
  column<ComponentStatus>('Error', ({ conditions }) => conditions[0]?.error ?? ''),
];

export async function serveComponentStatuses(
  dependencies: { readonly world: World; readonly storage: Storage },
  call: ApiCall,
  info: RequestInfo & { readonly resource: true },
  form: AcceptedForm,
): Promise<ApiReply> {
  const allStatuses = await Promise.all([
    ...electedComponents.map((name) => checkLeaderLease(dependencies, name)),
    checkEtcd(dependencies.storage),
  ]);
  const labelSelector = parseLabelSelector(call.query.labelSelector?.[0] ?? '');
  const matchingStatuses = allStatuses.filter(
    ({ metadata }) => info.name === '' || metadata.name === info.name,
  );
  if (matchingStatuses.length === 0) throw statusErrors.notFound(componentStatusKind, info.name);
  if (form.representation === 'table') {
    const options = {
      nowMs: dependencies.world.clock.nowMs(),
      includeObject: includeObjectOf(call),
      metadata: {},
      version: form.version,
    };
    return reply(call, 200, tableWithColumns(columns, matchingStatuses, options), form);
  }
  const [first] = matchingStatuses;
  if (info.name !== '' && first !== undefined) return reply(call, 200, first, form);
  const items = matchingStatuses.filter(({ metadata }) => matchesAll(labelSelector, metadata.labels ?? {}));
  const list = { kind: componentStatusKind.listKind, apiVersion: 'v1', metadata: {}, items };
  return reply(call, 200, list, jsonForm);
}

function buildStatus(name: string, message: string, error?: string): ComponentStatus {
  const condition =
    error === undefined
      ? { type: 'Healthy', status: 'True', message }
      : { type: 'Healthy', status: 'Unknown', message, error };
  return {
    apiVersion: 'v1',
    kind: componentStatusKind.kind,
    metadata: { name },
    conditions: [condition],
  };
}

async function checkLeaderLease(
  { world, storage }: { readonly world: World; readonly storage: Storage },
  name: string,
): Promise<ComponentStatus> {
  try {
    const lease = (await storage.get(leaseKind, 'kube-system', `kube-${name}`)) as Lease | undefined;
    const { holderIdentity = '', renewTime, leaseDurationSeconds = 0 } = lease?.spec ?? {};
    if (holderIdentity === '' || renewTime === undefined) return buildStatus(name, '', 'nobody leads');
    const expiredForMs = world.clock.nowMs() - Date.parse(renewTime) - leaseDurationSeconds * 1000;
    if (expiredForMs > 0)
      return buildStatus(
        name,
        '',
        `the lease of ${holderIdentity} ran out ${Math.ceil(expiredForMs / 1000)} s ago`,
      );
    return buildStatus(name, 'ok');
  } catch (error) {
    return errorStatus(name, error);
  }
}

async function checkEtcd(storage: Storage): Promise<ComponentStatus> {
  try {
    await storage.currentRevision();
    return buildStatus('etcd-0', 'ok');
  } catch (error) {
    return errorStatus('etcd-0', error);
  }
}

function errorStatus(name: string, error: unknown): ComponentStatus {
  if (error instanceof StoreError || error instanceof ApiError) return buildStatus(name, '', error.message);
  throw error;
}
