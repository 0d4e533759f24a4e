import type { Telemetry } from '@kubelab/telemetry';
import { type Links, operatorsGroup, type WireService } from '@kubelab/wire';
import type { Address, TlsMaterial } from '@kubelab/world';
import type { DnsFault } from './faulty-world.js';
import type { HostCondition } from './host/conditions.js';

/** The configuration that all components share. Each component's own `Config` extends it. */
export interface ComponentConfig {
  /** Instance name: `etcd-raft-0`, `scheduler-1`, `node-1`, `kube-proxy-1`. */
  readonly name: string;
  /**
   * Address of the component's internal RPC ("wire") server, which serves its API, if it has one, and the
   * debug service.
   */
  readonly listen: Address;
  readonly tls: TlsMaterial;
  /** The component runs outside of a kubelab cluster and has no certificate, so it must not listen. */
  readonly isStandalone?: boolean;
  /** The component replaces one that a restore has stopped in this process. */
  readonly isReset?: boolean;
  readonly telemetry: Telemetry;
  /** The network faults that are injected on this component's connections to other components. */
  readonly links: Links;
  /** The debug service; the component serves it together with its own services. */
  readonly debug: WireService;
  /** For a DNS server: returns the injected faults that currently affect its responses. */
  readonly dnsFaults?: () => readonly DnsFault[];
}

/**
 * A handle to a started component. Each component's start function returns it once the component is serving.
 */
export interface RunningComponent {
  readonly address: Address;
  /** One word for `kubelab status`: `leader`, `follower`, `active`, `standby`, `serving`, `ready`, ... */
  role(): string;
  /**
   * Whether the component can do its work: it is connected, and its caches are
   * synced. A standby counts as ready.
   */
  ready(): boolean;
  /** Conditions that only this kind of component can observe, such as etcd's alarms or a stalled informer. */
  hostConditions?(): readonly HostCondition[];
  /** Whether the process has recently had to wait for a CPU. */
  isShortOfCpu?(): boolean;
  /** Whether its container's CPU limit throttles the process. */
  isThrottled?(): boolean;
  /** The mode in which Services are proxied. Only kube-proxy sets this field. */
  readonly proxyMode?: string | undefined;
  /** An external program that does the component's work, as a child of this process. */
  readonly program?: {
    readonly name: string;
    readonly pid: number;
    memoryBytes(): number;
    /** The program's last output, once it has exited. */
    failure(): string | undefined;
  };
  /** Time limit for stop(). Default: `defaultStopGraceMs`. */
  readonly stopGraceMs?: number;
  /**
   * Resolves if the component cannot continue, for example because its disk failed. The process then exits,
   * to be restarted.
   */
  readonly failed?: Promise<Error>;
  /** Stops gracefully. Idempotent. */
  stop(): Promise<void>;
  /**
   * Set if the component can stop and start again in one process. Called before stop(), when a restore
   * replaces the store. From then on, the component writes nothing to the API.
   */
  prepareReset?(): Promise<void>;
  /**
   * Kills everything else that a machine failure would kill, such as a kubelet's pods. Called after stop().
   */
  killPods?(): Promise<void>;
  /** Freezes or resumes a kubelet's pods, when its whole node is paused. */
  setPodsPaused?(isPaused: boolean): Promise<void>;
}

export const defaultStopGraceMs = 5_000;

export { operatorsGroup };

/** Members of this group may read every component's /metrics, but not use the operators' methods. */
export const monitoringGroup = 'kubelab:monitoring';

/** Converts a listen address to an address for local connections: 0.0.0.0 becomes 127.0.0.1. */
export function localDialAddress({ host, port }: Address): Address {
  return { host: host === '0.0.0.0' ? '127.0.0.1' : host, port };
}
