/** The operator has a session of its own, so it would outlive a terminal that closes. */
export function onHangUp(handler: () => void): void {
  process.on('SIGHUP', handler);
  // Progress can no longer be written, as after `kubelab shake ... 2>&1 | head`.
  process.stderr.on('error', handler);
}
