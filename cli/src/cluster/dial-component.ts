import type { ComponentSpec } from '@kubelab/supervisor/cluster';
import { dialWire, type WireClient, type WireContext } from '@kubelab/wire';
import type { TlsMaterial } from '@kubelab/world';

/** Exceeds both the query timeout and the default request deadline, so that those expire first. */
const connectionTimeoutMs = 15_000;

/**
 * Connects the CLI to one specific component, with long timeouts. The wire client's short default timeouts
 * exist for fast failover. With a single address there is no failover, and they would only make requests to a
 * busy component fail.
 */
export function dialComponent(
  context: WireContext,
  { name, listen }: Pick<ComponentSpec, 'name' | 'listen'>,
  tls: TlsMaterial,
): WireClient {
  const timeouts = { connectTimeoutMs: connectionTimeoutMs, silenceMaxMs: connectionTimeoutMs };
  return dialWire(context, { addresses: [listen], tls, to: name, ...timeouts });
}
