import type { LogLine } from '@kubelab/history/logs';
import type { FollowResult } from '../follow.js';
import { kindOf, type Origin, type PodOrigin } from '../lines.js';

/* The messages of opentelemetry/proto/logs/v1 with the fields that are sent, in their JSON encoding. */

export type AnyValue = { readonly stringValue: string } | { readonly intValue: number };

export interface KeyValue {
  readonly key: string;
  readonly value: AnyValue;
}

export interface LogRecord {
  readonly timeUnixNano: string;
  readonly severityNumber: number | undefined;
  readonly severityText: string | undefined;
  readonly body: AnyValue;
  readonly attributes: readonly KeyValue[];
  readonly traceId: string | undefined;
}

export interface ResourceLogs {
  readonly resource: { readonly attributes: readonly KeyValue[] };
  readonly scopeLogs: readonly [
    { readonly scope: { readonly name: string }; readonly logRecords: LogRecord[] },
  ];
}

/** The OpenTelemetry SeverityNumber of each log level. */
const severityNumbers = new Map(
  Object.entries({ trace: 1, debug: 5, info: 9, warn: 13, warning: 13, error: 17, fatal: 21, panic: 21 }),
);
/** A field of JSON or logfmt, such as `"level":"warn"` or `level=warn`. */
const levelPattern = /(?:^|[\s{,])"?(?:level|severity)"? ?[=:] ?"?([a-z]+)\b/i;
/** The kinds of controllers for which the semantic conventions have an attribute. */
const workloadKinds = ['deployment', 'replicaset', 'statefulset', 'daemonset', 'job'];

/** Converts log lines to OTLP, with one resource for each container or component. */
export function resourceLogsOf(lines: FollowResult['lines']): ResourceLogs[] {
  const recordsByOrigin = new Map<Origin, LogRecord[]>();
  for (const { origin, line } of lines) {
    const records = recordsByOrigin.get(origin) ?? [];
    recordsByOrigin.set(origin, records);
    records.push(recordOf(line));
  }
  return [...recordsByOrigin].map(([origin, logRecords]) => ({
    resource: { attributes: attributesOf(resourceOf(origin)) },
    scopeLogs: [{ scope: { name: 'kubelab' }, logRecords }],
  }));
}

function recordOf({ timeMs, text, stream, partial, traceId }: LogLine): LogRecord {
  const level = levelPattern.exec(text)?.[1];
  const severityNumber = severityNumbers.get(level?.toLowerCase() ?? '');
  return {
    timeUnixNano: `${timeMs}000000`,
    severityNumber,
    severityText: severityNumber === undefined ? undefined : level,
    body: { stringValue: text },
    attributes: [
      ...(stream === undefined ? [] : [{ key: 'log.iostream', value: { stringValue: stream } }]),
      // CRI's tag for a partial line.
      ...(partial ? [{ key: 'logtag', value: { stringValue: 'P' } }] : []),
    ],
    traceId,
  };
}

/**
 * Returns the resource attributes of an origin. For a component, they match the attributes of its trace
 * spans.
 */
function resourceOf(origin: Origin): Record<string, string | number> {
  if (!('component' in origin)) return podResourceOf(origin);
  const { component } = origin;
  return {
    'service.namespace': 'kubelab',
    'service.name': kindOf(component),
    'service.instance.id': component,
  };
}

/** https://opentelemetry.io/docs/specs/semconv/resource/k8s/ */
function podResourceOf(origin: PodOrigin): Record<string, string | number> {
  const { namespace, pod, container, labels } = origin;
  const owners = origin.owners.map((owner) => owner.split('/'));
  const workloads = owners.filter(([kind = '']) => workloadKinds.includes(kind));
  return {
    'service.namespace': namespace,
    'service.name': labels['app.kubernetes.io/name'] || (workloads.at(-1)?.[1] ?? pod),
    'service.instance.id': `${namespace}.${pod}.${container}`,
    'k8s.namespace.name': namespace,
    'k8s.pod.name': pod,
    'k8s.pod.uid': origin.uid,
    'k8s.container.name': container,
    'k8s.container.restart_count': origin.restarts,
    'k8s.node.name': origin.node,
    ...Object.fromEntries(workloads.map(([kind, name]) => [`k8s.${kind}.name`, name])),
    ...Object.fromEntries(Object.entries(labels).map(([key, value]) => [`k8s.pod.label.${key}`, value])),
  };
}

function attributesOf(values: Record<string, string | number>): KeyValue[] {
  return Object.entries(values).map(([key, value]) => ({
    key,
    value: typeof value === 'string' ? { stringValue: value } : { intValue: value },
  }));
}
