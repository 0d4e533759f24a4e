import { type Logger, otlpUrl } from '@kubelab/telemetry';
import type { KeeperContext } from '../../keeper.js';

/** OpenTelemetry's default endpoint. */
const defaultEndpoint = 'http://localhost:4318';

export interface ExportSettings {
  readonly url: string;
  readonly protocol: 'http/protobuf' | 'http/json';
  readonly headers: { readonly variable: string; readonly value: string };
}

/**
 * Reads OpenTelemetry's variables (https://opentelemetry.io/docs/specs/otel/protocol/exporter/). An empty
 * variable counts as absent. Returns undefined if logs are not to be exported.
 *
 * In an SDK, OTEL_LOGS_EXPORTER is `otlp` by default. Here that default applies only if
 * OTEL_EXPORTER_OTLP_LOGS_ENDPOINT is set, because the general endpoint is often a store that takes only
 * traces, such as Jaeger.
 */
export function exportSettings(otel: KeeperContext['otel'], log: Logger): ExportSettings | undefined {
  const value = (name: string) => otel[name]?.trim() || undefined;
  const refuse = (message: string) => void log.error({}, `${message}; logs are not exported`);
  const endpoint = value('OTEL_EXPORTER_OTLP_LOGS_ENDPOINT');
  const exporters = value('OTEL_LOGS_EXPORTER')?.toLowerCase() ?? (endpoint === undefined ? 'none' : 'otlp');
  if (exporters === 'none') return undefined;
  if (!exporters.split(/\s*,\s*/).includes('otlp')) return refuse('OTEL_LOGS_EXPORTER must be otlp or none');
  const url = endpoint ?? otlpUrl(value('OTEL_EXPORTER_OTLP_ENDPOINT') ?? defaultEndpoint, 'logs');
  // The address is not logged, because it may have a password.
  if (!isHttpUrlWithoutLogin(url))
    return refuse('the OTLP endpoint must be an http or https URL without a password');
  const protocol = value('OTEL_EXPORTER_OTLP_LOGS_PROTOCOL')?.toLowerCase() ?? 'http/protobuf';
  if (protocol !== 'http/protobuf' && protocol !== 'http/json')
    return refuse('OTEL_EXPORTER_OTLP_LOGS_PROTOCOL must be http/protobuf or http/json');
  const own = 'OTEL_EXPORTER_OTLP_LOGS_HEADERS';
  const variable = value(own) === undefined ? 'OTEL_EXPORTER_OTLP_HEADERS' : own;
  return { url, protocol, headers: { variable, value: value(variable) ?? '' } };
}

function isHttpUrlWithoutLogin(text: string): boolean {
  if (!URL.canParse(text)) return false;
  const { protocol, username, password } = new URL(text);
  return ['http:', 'https:'].includes(protocol) && username === '' && password === '';
}
