/** Calls `handler` when the terminal closes. The operator has its own session, so it gets no SIGHUP. */
export function onHangUp(handler: () => void): void {
  process.on('SIGHUP', handler);
  // Progress can no longer be written, as after `kubelab shake ... 2>&1 | head`.
  process.stderr.on('error', handler);
}
