// Preloaded instead of bind-pod-address.cjs if the node may not bind privileged ports. kube-proxy then serves
// such a Service port on a fallback port (services/kube-proxy/src/rules/fallback-ports.ts), and this file
// redirects the pod's connections to the fallback port.
'use strict';
const { readFileSync } = require('node:fs');
const net = require('node:net');
require('./bind-pod-address.cjs');

/** The same as `fallbackPortOffset` in packages/world/src/helpers.ts. */
const fallbackPortOffset = 61_000;
const networkOf = (address) => address.split('.', 2).join('.');
const serviceNetwork = networkOf(process.env.KUBERNETES_SERVICE_HOST ?? '');

/** Reads the setting each time, because the user can change it while the pod runs. */
const isPrivileged = (port) =>
  port < 1024 && port < Number(readFileSync('/proc/sys/net/ipv4/ip_unprivileged_port_start', 'utf8'));

/**
 * Handles `connectionAttempt`, which fires after DNS resolution. At that point, the port can only be changed
 * by patching the socket's internal handle.
 */
function useFallbackPort(address, port) {
  const handle = this._handle;
  if (!handle || networkOf(address) !== serviceNetwork || !isPrivileged(port)) return;
  const { connect } = handle;
  handle.connect = (request) => {
    delete handle.connect;
    return connect.call(handle, request, address, port + fallbackPortOffset);
  };
}

const { connect } = net.Socket.prototype;
net.Socket.prototype.connect = function connectToFallbackPort(...args) {
  // Do not redirect if the pod has set KUBERNETES_SERVICE_HOST to localhost or to another cluster.
  if (!/^127\.[1-9]/.test(serviceNetwork)) return connect.apply(this, args);
  this.off('connectionAttempt', useFallbackPort).on('connectionAttempt', useFallbackPort);
  return connect.apply(this, args);
};
