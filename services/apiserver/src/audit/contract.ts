/** The types of audit.k8s.io/v1 (https://kubernetes.io/docs/reference/config-api/apiserver-audit.v1/). */

export const auditApiVersion = 'audit.k8s.io/v1';
export const auditLevels = ['None', 'Metadata', 'Request', 'RequestResponse'] as const;
export const auditStages = ['RequestReceived', 'ResponseStarted', 'ResponseComplete', 'Panic'] as const;
export type Stage = (typeof auditStages)[number];

export interface GroupResources {
  readonly group: string;
  readonly resources: readonly string[];
  readonly resourceNames: readonly string[];
}

/**
 * A rule of an audit Policy, with the Policy-level omitStages and omitManagedFields merged in. An empty list
 * matches every request.
 */
export interface AuditRule {
  readonly level: (typeof auditLevels)[number];
  readonly users: readonly string[];
  readonly userGroups: readonly string[];
  readonly verbs: readonly string[];
  readonly resources: readonly GroupResources[];
  readonly namespaces: readonly string[];
  readonly nonResourceURLs: readonly string[];
  readonly omitStages: readonly Stage[];
  readonly omitManagedFields: boolean;
}

export interface AuditSink {
  /** Lines keep their order. Resolves when readers can see the line, and rejects if it is lost. */
  write(line: string): Promise<void>;
}

export interface AuditConfig {
  /** The first rule that matches a request decides. */
  readonly rules: readonly AuditRule[];
  readonly sink: AuditSink;
}
