import type { Logger } from './contract.js';

/** OpenTelemetry's default endpoint. */
const defaultEndpoint = 'http://localhost:4318';

export interface ExportSettings {
  readonly url: string;
  readonly protocol: 'http/protobuf' | 'http/json';
  readonly headers: { readonly variable: string; readonly value: string };
}

/**
 * Reads OpenTelemetry's variables (https://opentelemetry.io/docs/specs/otel/protocol/exporter/). An empty
 * variable counts as absent. Returns undefined if the signal is not to be exported.
 *
 * In an SDK, the exporter is `otlp` by default. Here that default applies only if an endpoint is set. Logs
 * need their own endpoint, because the collector at the general endpoint often accepts only traces, as Jaeger
 * does.
 */
export function readExportSettings(
  signal: 'traces' | 'logs',
  env: Readonly<Record<string, string | undefined>>,
  log: Logger,
): ExportSettings | undefined {
  const readVariable = (name: string) => env[name]?.trim() || undefined;
  const logInvalid = (message: string) => void log.error({}, `${message}; ${signal} are not exported`);
  if (readVariable('OTEL_SDK_DISABLED')?.toLowerCase() === 'true') return undefined;
  const prefix = `OTEL_EXPORTER_OTLP_${signal.toUpperCase()}`;
  const exporterVariable = `OTEL_${signal.toUpperCase()}_EXPORTER`;
  const signalEndpoint = readVariable(`${prefix}_ENDPOINT`);
  const baseEndpoint = readVariable('OTEL_EXPORTER_OTLP_ENDPOINT');
  const hasEndpoint = signalEndpoint !== undefined || (signal === 'traces' && baseEndpoint !== undefined);
  const exporters = readVariable(exporterVariable)?.toLowerCase() ?? (hasEndpoint ? 'otlp' : 'none');
  if (exporters === 'none') return undefined;
  if (!exporters.split(/\s*,\s*/).includes('otlp'))
    return logInvalid(`${exporterVariable} must be otlp or none`);
  const url = signalEndpoint ?? `${(baseEndpoint ?? defaultEndpoint).replace(/\/+$/, '')}/v1/${signal}`;
  // The address is not logged, because it may have a password.
  if (!isHttpUrlWithoutLogin(url))
    return logInvalid('the OTLP endpoint must be an http or https URL without a password');
  const protocol =
    signal === 'traces'
      ? 'http/json'
      : (readVariable(`${prefix}_PROTOCOL`)?.toLowerCase() ?? 'http/protobuf');
  if (protocol !== 'http/protobuf' && protocol !== 'http/json')
    return logInvalid(`${prefix}_PROTOCOL must be http/protobuf or http/json`);
  const headersVariable =
    readVariable(`${prefix}_HEADERS`) === undefined ? 'OTEL_EXPORTER_OTLP_HEADERS' : `${prefix}_HEADERS`;
  return {
    url,
    protocol,
    headers: { variable: headersVariable, value: readVariable(headersVariable) ?? '' },
  };
}

function isHttpUrlWithoutLogin(text: string): boolean {
  if (!URL.canParse(text)) return false;
  const { protocol, username, password } = new URL(text);
  return ['http:', 'https:'].includes(protocol) && username === '' && password === '';
}
