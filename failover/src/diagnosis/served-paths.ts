/** Finds a path that a workload is known to serve, although no setting names it in a URL of the workload. */
import type { WorkloadRecord } from '../evidence/contract.js';
import type { Row } from './model.js';
import { podsOf } from './timeline.js';
import { findServingContainer } from './workload-settings.js';

/** The path and the status of a GET request, in a text and in a JSON access log. */
const accessPatterns = [
  /\bGET (?<path>\/[^\s"]*) (?:.*?HTTP\/[\d.]+"? )?(?<status>\d{3})\b/,
  /^(?=.*"GET")(?=.*"(?:uri|url|path)":\s*"(?<path>[^"]*)").*"status(?:_?[cC]ode)?":\s*"?(?<status>\d{3})\b/,
];

/**
 * Returns a path of the client or of another caller that the workload has logged with a 2xx status, as it
 * does behind a proxy. Other logged paths never count, because they may hold a token.
 */
export function findServedPath(row: Row, workload: WorkloadRecord): string | undefined {
  const { container } = findServingContainer(row, workload);
  const served = new Set(
    podsOf(row, workload)
      .flatMap(({ logs }) => logs.flatMap((log) => (log.container === container.name ? log.lines : [])))
      .flatMap((line) => accessPatterns.map((pattern) => pattern.exec(line)?.groups))
      .filter((request) => request?.status?.startsWith('2'))
      .map((request) => request?.path),
  );
  return row.services.find(({ httpPath }) => httpPath !== undefined && served.has(httpPath))?.httpPath;
}
