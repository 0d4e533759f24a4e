import type { KindInfo, KubeObject } from '@kubelab/api';
import type { Compare } from '@kubelab/store';
import type { World } from '@kubelab/world';
import type { Authorizer } from '../auth/authorize.js';
import type { DeleteOptions } from '../request/delete-options.js';
import type { GroupVersion } from '../request/group-version.js';
import type { RequestScope } from '../request/scope.js';
import type { Storage, TxnAdditions } from '../storage/storage.js';
import type { WebhookCaller } from '../webhook/webhook-caller.js';

/** Describes a write request to the admission plugins, like Kubernetes' admission.Attributes. */
export interface Attributes {
  readonly scope: RequestScope;
  readonly operation: 'CREATE' | 'UPDATE' | 'DELETE';
  readonly kind: KindInfo;
  /** Empty for the object itself. */
  readonly subresource: string;
  /** The object as it will be stored. For a deletion, the deleted object. */
  readonly object: KubeObject;
  /** The stored object, for updates and deletions. */
  readonly old: KubeObject | undefined;
  /** For `admit` of an update: the client's object, including the parts that the endpoint ignores. */
  readonly sent?: KubeObject;
  /** The options of a deletion. */
  readonly options?: DeleteOptions;
  /**
   * Set for a request to a subresource whose body is not stored, such as an Eviction. `object`
   * is that body, and `kind` the kind of the object that the request concerns. Only webhooks
   * and policies see such requests.
   */
  readonly bodyKind?: KindInfo;
  /** True in the second run of `admit`, after a policy or webhook has changed the object. */
  readonly again?: boolean;
}

/**
 * A request to connect to a pod, Service or node (exec, attach, portforward, proxy). `object` has the options
 * of the connection, such as the command, and the name of the target as its metadata.
 */
export interface ConnectAttributes extends Omit<Attributes, 'operation' | 'again'> {
  readonly operation: 'CONNECT';
}

/** A request as webhooks and policies see it. */
export type ReviewedAttributes = Attributes | ConnectAttributes;

/**
 * An admission plugin (https://kubernetes.io/docs/reference/access-authn-authz/admission-controllers/). It
 * rejects a request by throwing a Status.
 *
 * The order is: `admit` of all plugins, preparation and validation of the kind, `validate` of all plugins,
 * `reserve` of all plugins. If a write fails because of a conflict, all steps run again, so plugins must
 * accept their own earlier changes.
 */
export interface AdmissionPlugin {
  readonly name: string;
  /** The plugin is not called for other kinds. Default: all kinds. */
  readonly kinds?: readonly KindInfo[];
  /** The plugin is not called for other operations. Default: all. */
  readonly operations?: readonly ReviewedAttributes['operation'][];
  /**
   * The plugin is not called while there is no object of this kind, such as a webhook's configuration. It is
   * still called for writes of webhook configurations and policies, which it must validate.
   */
  readonly configuredBy?: KindInfo;
  /**
   * Set for webhooks and policies: they see requests as the client sent them, but not the
   * changes that follow from an Eviction.
   */
  readonly seesOriginalRequest?: true;
  /**
   * Called before a namespaced object is admitted for creation. Returns a condition for its transaction that
   * fails if the plugin's cache is behind. The request is then repeated with `scope.bypassesCaches`.
   */
  cacheCondition?(kind: KindInfo, namespace: string): Compare | undefined;
  /**
   * May change the object, in place. Not called for deletions. Returning 'again' runs all plugins once more.
   */
  admit?(attributes: Attributes): AdmitResult | Promise<AdmitResult>;
  /** Checks the final object of a write before its validation, so that a 403 takes precedence over a 422. */
  authorizeWrite?(attributes: Attributes): void;
  /** Must not change the object. */
  validate?(attributes: Attributes): void | Promise<void>;
  /** Called before a connection is made, instead of all other steps. */
  connect?(attributes: ConnectAttributes): void | Promise<void>;
  /**
   * Returns conditions and writes for the transaction that writes the object, so nothing is reserved if that
   * write fails. Returns undefined if there is nothing to reserve.
   */
  reserve?(attributes: Attributes): Promise<TxnAdditions | undefined>;
  /**
   * Returns a key if concurrent writes would compete for the same reservation. This server runs
   * writes with equal keys one at a time.
   */
  lockKey?(attributes: Attributes): Promise<string | undefined>;
}

// biome-ignore lint/suspicious/noConfusingVoidType: most plugins have nothing to say.
export type AdmitResult = void | 'again';

export interface AdmissionOptions {
  readonly authorizer: Authorizer;
  readonly callWebhook: WebhookCaller;
  /** Finds kinds of custom resources, which policies may use as parameters. */
  readonly customKind?: (group: string, version: string, kind: string) => KindInfo | undefined;
  /** Returns all served API groups and versions. Used to find the versions of a resource. */
  readonly groupVersions: () => readonly GroupVersion[];
  /** Time for which a pod stays bound to a node that is not ready or unreachable. Kubernetes uses 300. */
  readonly defaultTolerationSeconds: number;
  /** Overrides `defaultTolerationSeconds` for unreachable nodes. */
  readonly unreachableTolerationSeconds?: number | undefined;
  /** Turns plugins on or off, by name. Unlisted plugins keep their defaults (plugins/index.ts). */
  readonly plugins?: ReadonlyMap<string, boolean> | undefined;
}

type RecordMetric<Label extends string> = (labels: Readonly<Record<Label, string>>, seconds: number) => void;

/** Returns a function that records durations with these labels. */
type DurationRecorderFactory<Label extends string> = (
  labels: Readonly<Record<Label, string>>,
) => (seconds: number) => void;

/** Records the admission metrics. */
export interface AdmissionObserver {
  readonly clock: Pick<World['clock'], 'monotonicMs'>;
  /** The duration of one plugin call. */
  readonly pluginRecorder: DurationRecorderFactory<'name' | 'type' | 'operation' | 'rejected'>;
  /** The duration of one phase (`admit` or `validate`) of all plugins together. */
  readonly phaseRecorder: DurationRecorderFactory<'type' | 'operation' | 'rejected'>;
  readonly recordWebhookCall: RecordMetric<'name' | 'type' | 'operation' | 'rejected'>;
  /** Counts the failed validations of policies. */
  readonly recordPolicyFailure: RecordMetric<
    'policy' | 'policy_binding' | 'error_type' | 'enforcement_action'
  >;
}

/** Dependencies of the plugins. */
export interface PluginDependencies extends AdmissionOptions {
  readonly storage: Storage;
  readonly observer: AdmissionObserver;
}
